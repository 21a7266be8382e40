/** Degraded: whether something is broken that a user should look at, even if the cluster still serves. */

import { isLeaving } from '../../api/deletion.ts';
import { listed, verb, wholeSentence } from '../../api/sentence.ts';
import type { MemberStatus } from '../../api/types.ts';
import { type Instance, instanceNamed } from '../../decide/view/cluster-view.ts';
import { describeUnreachable, hasCertificateError, isReadyButUnreachable } from '../../decide/view/connectivity.ts';
import { endangeredData } from '../../decide/view/last-copy.ts';
import { whyUnresponsive } from '../../decide/view/pod-diagnosis.ts';
import type { Facts } from '../facts.ts';
import { available } from './available.ts';
import { blockedWork } from './blocked-work.ts';
import { clusterIdConsistent } from './cluster-id.ts';
import { dataConsistent } from './data-consistent.ts';
import { becauseOf, type Finder, type Finding, no, yes } from './finding.ts';
import { oomKills } from './memory.ts';
import { progressing } from './progressing.ts';
import { restoreFailed } from './restore.ts';
import { standbyDegraded } from './standby.ts';
import { storageReady } from './storage-ready.ts';

/** A restarting member is unavailable for a few seconds, which must not raise an alert. */
const BROKEN_AFTER_MS = 60_000;

/** `status.replacements` keeps old entries. A claim that is created this much later belongs to a scale-out. */
const SUCCESSOR_WITHIN_MS = 3_600_000;

/** How long an OOM kill counts as degradation. MemorySufficient reports it for longer. */
const RECENT_OOM_MS = 3_600_000;

/**
 * The condition's reason comes from the most severe finding. Its message also lists all blocked work, so that the most
 * severe finding does not hide that work.
 */
export const degraded: Finder = (facts) => {
  const blocked = blockedWork(facts);
  const first = damage(facts) ?? blocked[0] ?? lesserProblem(facts);
  const messages = new Set([first, ...blocked].map(({ message }) => message));
  return { ...first, message: [...messages].join(' ') };
};

function damage(facts: Facts): Finding | null {
  return (
    quorumLost(facts) ??
    becauseOf(clusterIdConsistent(facts), ['SeveralClusters', 'ForeignData', 'MembersMoved', 'RestoreHindered']) ??
    restoreFailed(facts) ??
    becauseOf(dataConsistent(facts), ['MembersDiffer', 'NoQuorumAgrees']) ??
    lastCopy(facts) ??
    brokenMembers(facts) ??
    becauseOf(storageReady(facts), ['VolumeLost', 'NoSpace', 'CannotGrow', 'GrowthFailed']) ??
    standbyDegraded(facts)
  );
}

function lesserProblem(facts: Facts): Finding {
  const killed = oomKills(facts, RECENT_OOM_MS);
  if (killed !== null) return yes(killed.reason, killed.message);
  return (
    becauseOf(progressing(facts), ['DeadlineExceeded']) ??
    pendingSuccessor(facts) ??
    missingKinds(facts) ??
    no('AsExpected', 'No problems detected.')
  );
}

/** Reports quorum loss, including before the user has acknowledged a recovery. */
export function quorumLost(facts: Facts): Finding | null {
  const { recovery } = facts;
  if (recovery !== undefined) {
    const { survivors, nonce, step } = recovery;
    return yes(
      'QuorumLost',
      step === 'Offered'
        ? `Quorum is lost; ${survivors.length === 0 ? 'no member' : listed(survivors)} survived. To recover from ` +
            `the surviving data, set spec.quorumRecovery.acknowledge to ${nonce}.`
        : step === 'Withdrawing'
          ? 'The recovery is canceled; the members that were stopped for it are starting again.'
          : `Quorum was lost; the cluster is being recovered from ${recovery.survivor ?? 'a survivor'}.`,
    );
  }
  return becauseOf(available(facts), ['NoQuorum']);
}

export function lastCopy({ view, cluster }: Facts): Finding | null {
  const danger = isLeaving(cluster) ? null : endangeredData(view);
  return danger === null ? null : yes('VolumeTerminating', wholeSentence(danger));
}

function brokenMembers({ members, view }: Facts): Finding | null {
  const broken = members.filter((member) => isBroken(member, view.nowMs));
  if (broken.length === 0) return null;
  const unreachable = broken.filter(({ name, ready }) => {
    const instance = instanceNamed(view, name)!;
    return isReadyButUnreachable(instance) || (ready && hasCertificateError(instance));
  });
  const down = broken
    .filter((member) => !unreachable.includes(member))
    .map(({ name, reason }) => `${name} (${reason ?? 'Lost'})`);
  const sentences = [
    ...(down.length === 0 ? [] : [`${listed(down)} ${verb(down, 'is', 'are')} not participating.`]),
    ...(unreachable.length === 0 ? [] : [wholeSentence(describeUnreachable(unreachable))]),
  ];
  return yes('MembersBroken', sentences.join(' '));
}

/** A removed member is no longer broken, but the redundancy is lost until its successor runs. */
function pendingSuccessor({ view, previous: { replacements = [] } }: Facts): Finding | null {
  const isStuck = ({ name, pod, volume, member, warning, isWanted }: Instance): boolean => {
    const replacement = replacements.findLast((one) => one.name === name);
    if (replacement === undefined || !isWanted || member !== null || pod === null) return false;
    const replacedMs = Date.parse(replacement.at);
    return (
      (pod.unschedulable !== null || volume?.phase === 'Pending' || keepsFailingToMount(warning)) &&
      (volume?.createdMs ?? pod.createdMs) - replacedMs < SUCCESSOR_WITHIN_MS &&
      view.nowMs - Math.max(pod.createdMs, replacedMs) >= BROKEN_AFTER_MS
    );
  };
  const stuck = view.configuration === null ? undefined : view.instances.find(isStuck);
  if (stuck === undefined) return null;
  const why =
    stuck.pod?.unschedulable === null && stuck.warning === null
      ? `claim ${stuck.volume?.name} is not bound`
      : whyUnresponsive(stuck);
  return yes('ReplacementPending', wholeSentence(`the replacement of ${stuck.name} cannot start: ${why}`));
}

function keepsFailingToMount(warning: Instance['warning']): boolean {
  if (warning === null || warning.lastMs - warning.sinceMs < BROKEN_AFTER_MS) return false;
  return warning.cause === 'DiskAttach' || warning.cause === 'DiskMount' || warning.cause === 'StorageDriver';
}

function isBroken({ lostSince, reason = '' }: MemberStatus, nowMs: number): boolean {
  if (hopeless.has(reason)) return true;
  return lostSince !== undefined && nowMs - Date.parse(lostSince) >= BROKEN_AFTER_MS;
}

/** Reasons that do not resolve on their own. A member with one of them counts as broken immediately. */
const hopeless: ReadonlySet<string> = new Set([
  'Damaged',
  'NotAMember',
  'Removed',
  'ForeignCluster',
  'NewerFormat',
  'CrashLoopBackOff',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'CreateContainerConfigError',
  'CreateContainerError',
]);

/**
 * Reports missing CRDs for monitoring objects that are set to `Enabled`. With `Auto`, the object is silently omitted.
 */
function missingKinds({ cluster, observed }: Facts): Finding | null {
  const { podMonitor, prometheusRule, dashboards } = cluster.spec.monitoring;
  const missing = [
    ...(podMonitor === 'Enabled' && !observed.hasPodMonitors ? ['PodMonitor'] : []),
    ...(prometheusRule === 'Enabled' && !observed.hasPrometheusRules ? ['PrometheusRule'] : []),
    ...(dashboards === 'Enabled' && !observed.hasGrafanaDashboards ? ['GrafanaDashboard'] : []),
  ];
  if (missing.length === 0) return null;
  return yes(
    'KindMissing',
    `The CRD for ${listed(missing)} is not installed: install the Prometheus or Grafana operator, or set ` +
      'spec.monitoring to Auto.',
  );
}
