/**
 * Joins a member without data to a running cluster: adds it as a learner, sends it its ID and peers, waits for it to
 * catch up, and promotes it. Each step is derived from the current state of the cluster and the member, so an
 * interrupted join can be restarted.
 */

import type { ApiCluster, ApiMember } from '../api/membership.ts';
import type { ApiStatus } from '../api/status.ts';
import { abortSignal, callback, checkOptions, duration, flag, type Kinds, wholeNumber } from '../arguments.ts';
import { isTransientError } from '../calls/retry.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import { waitMs } from '../wait.ts';
import { isBetweenRuns } from './bootstrap.ts';
import { checkLoss, findLeaderView } from './lost-member.ts';

export type JoinOptions = {
  /**
   * The ID of a member that has lost its data. It is removed first, so its name and address can be reused. If the new
   * member reuses neither, the join fails while that member is running.
   */
  readonly replace?: number | undefined;
  /** Whether the member stays a learner, which serves reads but does not vote. */
  readonly asLearner?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  /** How long the cluster or the new member may be continuously unavailable. Default: no limit. */
  readonly patienceMs?: number | undefined;
  readonly onProgress?: ((progress: JoinProgress) => void) | undefined;
  /** Called with the reason why the join is waiting, each time it changes. */
  readonly onWait?: ((message: string) => void) | undefined;
  /** Called if `replace` names no member. The join continues, because an interrupted one may have removed it. */
  readonly onWarning?: ((message: string) => void) | undefined;
};

const joinOptions: Kinds<JoinOptions> = {
  replace: wholeNumber,
  asLearner: flag,
  signal: abortSignal,
  patienceMs: duration,
  onProgress: callback,
  onWait: callback,
  onWarning: callback,
};

export type JoinProgress =
  | { readonly step: 'Removing'; readonly id: number }
  | { readonly step: 'Adding' }
  | { readonly step: 'CatchingUp'; readonly id: number; readonly applied: number; readonly commit: number }
  | { readonly step: 'Promoting'; readonly id: number };

export type JoinStep =
  | { readonly kind: 'Refuse'; readonly message: string }
  | { readonly kind: 'Remove'; readonly id: number }
  | { readonly kind: 'RemoveIfLost'; readonly member: ApiMember }
  | { readonly kind: 'Add' }
  | { readonly kind: 'Tell'; readonly id: number }
  | { readonly kind: 'CatchUp'; readonly id: number }
  | { readonly kind: 'Promote'; readonly id: number }
  | { readonly kind: 'Joined'; readonly id: number };

/** `status` is the new member's, and `asked` is that of the cluster's member that responded. */
type View = { readonly status: ApiStatus; readonly membership: ApiCluster; readonly asked: ApiStatus };

const POLL_MS = 200;
/** The maximum lag at which promotion is attempted. The leader makes the final decision. */
const NEARLY_CAUGHT_UP_ENTRIES = 1_000;

/**
 * Joins a member to a cluster and resolves with its ID. Waits for unavailable members until `signal` is aborted or
 * `patienceMs` has elapsed.
 *
 * @param cluster a client for the running cluster
 * @param newcomer a client whose only endpoint is the new member
 * @throws {QuorateError} `member_exists` if the member cannot join; the message says what to do
 */
export async function joinCluster(cluster: Client, newMember: Client, options: JoinOptions = {}): Promise<number> {
  checkOptions(options, joinOptions);
  const { signal, replace, onProgress } = options;
  for (let isFirst = true; ; isFirst = false) {
    const { status, membership, asked } = await waitForView(cluster, newMember, options);
    const commit = asked.commit ?? 0;
    const step = nextJoinStep(status, membership, asked, options);
    if (isFirst && step.kind === 'Add' && replace !== undefined && !membership.members.some(({ id }) => id === replace))
      options.onWarning?.(
        `member ${replace} does not exist, so none is replaced; check quorate member list for a lost member`,
      );
    const expected = { expected_config_index: membership.config_index };
    const remove = (id: number): Promise<void> => {
      onProgress?.({ step: 'Removing', id });
      return attempt(() => cluster.removeMember(id, expected, { signal }), signal);
    };
    switch (step.kind) {
      case 'Joined':
        return step.id;
      case 'Refuse':
        throw new QuorateError('member_exists', step.message);
      case 'Remove':
        await remove(step.id);
        break;
      case 'RemoveIfLost':
        await confirmLoss(step.member, cluster, newMember, options);
        await remove(step.member.id);
        break;
      case 'Add':
        onProgress?.({ step: 'Adding' });
        await attempt(() => cluster.addMember({ ...identity(status), ...expected }, { signal }), signal);
        break;
      case 'Tell':
        await attempt(() => newMember.join(invitation(status, membership, step.id), { signal }), signal);
        break;
      case 'CatchUp':
        onProgress?.({ step: 'CatchingUp', id: step.id, applied: status.applied ?? 0, commit });
        await waitMs(POLL_MS, signal);
        break;
      case 'Promote':
        onProgress?.({ step: 'Promoting', id: step.id });
        await attempt(() => cluster.promoteMember(step.id, expected, { signal }), signal);
    }
  }
}

/** @throws {QuorateError} `member_exists` unless the leader has lost contact with the member */
async function confirmLoss(member: ApiMember, cluster: Client, newMember: Client, options: JoinOptions): Promise<void> {
  const { signal, onWait } = options;
  const startMs = performance.now();
  for (let lastMessage = ''; ; await waitMs(POLL_MS, signal)) {
    // Taken before the requests, so that a slow response does not make the last contact look more recent.
    const waitedMs = performance.now() - startMs;
    const { membership, asked } = await waitForView(cluster, newMember, options);
    if (!membership.members.some(({ id }) => id === member.id)) return;
    const verdict = checkLoss(member, await findLeaderView(cluster, membership, asked, signal), waitedMs);
    if (verdict.kind === 'Lost') return;
    if (verdict.kind === 'Refuse') throw new QuorateError('member_exists', verdict.message);
    if (verdict.message !== lastMessage) onWait?.(verdict.message);
    lastMessage = verdict.message;
  }
}

async function waitForView(cluster: Client, newMember: Client, options: JoinOptions): Promise<View> {
  const { signal, patienceMs = Number.POSITIVE_INFINITY, onWait } = options;
  const startMs = performance.now();
  for (let lastProblem = ''; ;) {
    const view = await observe(cluster, newMember, signal);
    if (!(view instanceof QuorateError)) return view;
    if (performance.now() - startMs > patienceMs) throw view;
    if (view.message !== lastProblem) onWait?.(`waiting to join: ${view.message}`);
    lastProblem = view.message;
  }
}

/**
 * Reads the state of the cluster and the new member. Returns the error if either is unavailable, so the caller can
 * wait.
 */
async function observe(
  cluster: Client,
  newMember: Client,
  signal: AbortSignal | undefined,
): Promise<View | QuorateError> {
  try {
    const status = await newMember.status({ signal });
    if (isBetweenRuns(status)) throw new QuorateError('unreachable', `'${status.name}' is starting or stopping`);
    const membership = await cluster.cluster({ signal });
    return { status, membership, asked: await cluster.status({ signal }) };
  } catch (error) {
    if (!(error instanceof QuorateError) || !isTransientError(error)) throw error;
    await waitMs(POLL_MS, signal);
    return error;
  }
}

/** Decides the next step from the status of the new member. */
export function nextJoinStep(
  newMember: ApiStatus,
  cluster: ApiCluster,
  { commit = 0, cluster_format = 0 }: Pick<ApiStatus, 'commit' | 'cluster_format'>,
  options: Pick<JoinOptions, 'replace' | 'asLearner'>,
): JoinStep {
  const { name, peer_address, incarnation, cluster_id, state, reason, version, format } = newMember;
  if (cluster_id !== undefined && cluster_id !== cluster.cluster_id) {
    return refuse(
      `'${name}' belongs to cluster ${cluster_id}, not to ${cluster.cluster_id}; only a member with an empty ` +
        'data directory can join',
    );
  }
  if (state === 'Parked' && reason !== 'NoData')
    return refuse(`'${name}' is parked (${reason}): ${newMember.message ?? ''}`);
  if (format < cluster_format)
    return refuse(
      `'${name}' runs version ${version}, which lacks the cluster's data format ${cluster_format}: upgrade it`,
    );
  const place = cluster.members.find((member) => member.incarnation === incarnation);
  if (place !== undefined) return stepInPlace(newMember, place, commit, options);

  if (cluster_id !== undefined)
    return refuse(`'${name}' was removed from cluster ${cluster_id}; join with an empty data directory`);
  const holder = cluster.members.find((member) => member.name === name || member.peer_address === peer_address);
  // The incarnation is the random ID of a member's data directory. If it is empty, the member was added by address only
  // (etcd's MemberAdd) and has not started yet. The `Add` step then gives that member's ID to the new process.
  if (holder === undefined || holder.incarnation === '') {
    const lost = cluster.members.find((member) => member.id === options.replace && member !== holder);
    return lost === undefined ? { kind: 'Add' } : { kind: 'RemoveIfLost', member: lost };
  }
  if (holder.id === options.replace) return { kind: 'Remove', id: holder.id };
  const held = holder.name === name ? `name '${name}'` : `address ${peer_address}`;
  return refuse(
    `the ${held} is in use by member ${holder.id}, which had a different data directory: remove member ` +
      `${holder.id} first, or use --replace ${holder.id}`,
  );
}

function stepInPlace(
  newMember: ApiStatus,
  place: ApiMember,
  commit: number,
  options: Pick<JoinOptions, 'asLearner'>,
): JoinStep {
  const { id, role } = place;
  if (newMember.state === 'Parked') return { kind: 'Tell', id };
  if (role === 'Voter') return { kind: 'Joined', id };
  if (newMember.state === 'Joining' || (newMember.applied ?? 0) + NEARLY_CAUGHT_UP_ENTRIES < commit)
    return { kind: 'CatchUp', id };
  return options.asLearner === true ? { kind: 'Joined', id } : { kind: 'Promote', id };
}

function refuse(message: string): JoinStep {
  return { kind: 'Refuse', message };
}

function identity({ name, peer_address, incarnation }: ApiStatus): {
  name: string;
  peer_address: string;
  incarnation: string;
} {
  return { name, peer_address, incarnation };
}

function invitation(newMember: ApiStatus, cluster: ApiCluster, id: number): Parameters<Client['join']>[0] {
  const peers = cluster.members
    .filter((member) => member.id !== id && member.incarnation !== '')
    .map(({ id, peer_address, incarnation }) => ({ id, peer_address, incarnation }));
  return { cluster_id: cluster.cluster_id, member_id: id, incarnation: newMember.incarnation, peers };
}

/**
 * Attempts one membership change. After a transient failure or an unknown outcome, it waits briefly and returns, so
 * that the caller reads the state again. Examples of transient failures are a concurrent change and a lagging learner.
 * Other errors are thrown.
 */
async function attempt(change: () => Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
  try {
    await change();
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    if (!isTransientError(error) && !PASSING_HERE.has(error.code)) throw error;
    await waitMs(POLL_MS, signal);
  }
}

const PASSING_HERE: ReadonlySet<string> = new Set([
  'config_index_mismatch',
  'configuration_pending',
  'configuration_joint',
  'learner_not_in_sync',
  'member_not_found',
  'not_a_learner',
]);
