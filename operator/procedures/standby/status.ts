/**
 * How replication from another cluster (`spec.bootstrap.follow`) affects the Ready and Degraded conditions. In this
 * file, the follower is the `quorate follow` process that copies the source, not a Raft follower.
 */
import type { ApiReplication } from '../../../client/api/replication.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import { sourceToFollow } from '../../api/follow.ts';
import { follower } from '../../api/names.ts';
import type { Facts } from '../facts.ts';
import { type Finding, no, yes } from '../finding.ts';

/**
 * If the follower reports an error, it counts as failing once the standby is this far behind. Shorter outages must not
 * raise an alert.
 */
const FAILING_AFTER_MS = 60_000;
/**
 * The follower counts as down after this long without a report. It reports every five seconds while running, so this
 * allows time to schedule its pod and pull the image.
 */
const SILENT_AFTER_MS = 120_000;

const NOT_READY_REASONS: readonly string[] = ['AwaitingSource', 'CopyingSource', 'StandbyDiverged', 'ClusterReplaced'];

/**
 * Ready is False until the standby holds a complete copy of its source, so that tools which wait for Ready do not start
 * applications too early. It is also False once another cluster has replaced this one.
 */
export function standbyNotReady(facts: Facts): Finding | null {
  const status = memberStatusOf(facts);
  if (status === null) {
    const previous = facts.previous.conditions?.find(({ type }) => type === 'Ready');
    return previous !== undefined && NOT_READY_REASONS.includes(previous.reason)
      ? no(previous.reason, previous.message)
      : null;
  }
  const { replication, following } = status;
  if (replication?.state === 'Diverged') return no('StandbyDiverged', divergence(replication));
  if (replication?.replaced) {
    return no(
      'ClusterReplaced',
      `Cluster ${following} has replaced this cluster, which refuses writes, linearizable reads and backups. Point the clients at that cluster, and fail back or delete this one.`,
    );
  }
  if (replication?.state === 'Copying')
    return no('CopyingSource', `The cluster is copying cluster ${following}, and its keys are incomplete.`);
  if (replication?.state === 'AwaitingSource' || (hasNotStarted(facts, status) && status.revision === 1)) {
    return no('AwaitingSource', 'The cluster is a standby that has not reached its source yet.');
  }
  return null;
}

export function standbyDegraded(facts: Facts): Finding | null {
  const status = memberStatusOf(facts);
  const replication = status?.replication;
  if (replication?.state === 'Diverged') return yes('StandbyDiverged', divergence(replication));
  if (status === null || sourceToFollow(facts.cluster) === null) return null;
  if (hasNotStarted(facts, status) && (status.revision ?? 1) > 1) {
    return yes(
      'CannotFollow',
      'The cluster has its own keys, and only an empty cluster can become a standby. Remove spec.bootstrap, or recreate the cluster.',
    );
  }
  if (replication === undefined || replication.state === 'Primary' || replication.state === 'Promoted') return null;
  const { problem, synced, active_at: activeAt } = replication;
  const isOlder = (time: string, ageMs: number): boolean => facts.observed.nowMs - Date.parse(time) >= ageMs;
  const deployment = `deployment/${follower(facts.cluster.metadata.name)}`;
  const lastSync = synced === undefined ? '' : ` The standby was last in sync at ${synced.time}.`;
  if (problem !== undefined && (synced === undefined || isOlder(synced.time, FAILING_AFTER_MS))) {
    return yes(
      'FollowerFailing',
      `The follower fails: ${inSpecTerms(problem)}.${lastSync} See kubectl logs ${deployment}.`,
    );
  }
  // Before the first report, the time counts from when the members became available.
  const available = facts.previous.conditions?.find(({ type, status: is }) => type === 'Available' && is === 'True');
  const since = [activeAt, available?.lastTransitionTime].filter((time) => time !== undefined);
  if (since.length === 0 || !since.every((time) => isOlder(time, SILENT_AFTER_MS))) return null;
  return yes(
    'FollowerNotRunning',
    `The follower does not report.${lastSync} Check the pod of ${deployment} and its events.`,
  );
}

/**
 * Whether the spec requests a standby, but replication has not started. This covers members older than data format 6,
 * which cannot report that they are waiting for a source.
 */
function hasNotStarted({ cluster, previous }: Facts, { following, replication }: ApiStatus): boolean {
  return (
    sourceToFollow(cluster) !== null &&
    previous.follow === undefined &&
    following === undefined &&
    replication === undefined
  );
}

/** Released members report a replication problem only as text, which may end with this advice. */
const RELEASED_FLAG_ADVICE = /: [^:]*--source-.*$/;

/** Replaces advice about the flags of `quorate follow`, which a RaftCluster cannot set. */
function inSpecTerms(problem: string): string {
  return problem.replace(
    RELEASED_FLAG_ADVICE,
    ': in spec.bootstrap.follow, check rootPasswordSecretRef, or the keys username, password and token of the Secret in secretName',
  );
}

function divergence({ reason }: ApiReplication): string {
  return `The standby has diverged from its source: ${reason}. Save the keys that you need, and create a new standby.`;
}

/** The leader's status. During an election, another member's status is used, so that the conditions do not flap. */
function memberStatusOf({ view }: Facts): ApiStatus | null {
  const responses = [view.leader, ...view.instances].map((instance) => instance?.reported ?? null);
  return responses.find((reported) => reported?.revision !== undefined) ?? null;
}
