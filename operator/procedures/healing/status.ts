/** The findings about broken members and their replacement, and the DataConsistent condition. */

import { listed, verb, wholeSentence } from '../../api/sentence.ts';
import type { MemberStatus } from '../../api/types.ts';
import { type Instance, instanceNamed } from '../../view/cluster-view.ts';
import { describeUnreachable, hasCertificateError, isReadyButUnreachable } from '../../view/connectivity.ts';
import { whyUnresponsive } from '../../view/pod-diagnosis.ts';
import type { Facts } from '../facts.ts';
import { type Finder, type Finding, no, unknown, yes } from '../finding.ts';

/** Whether the members' consistency checks found the same data. */
export const dataConsistent: Finder = ({ observed: { comparison }, previous }) => {
  if (comparison.kind === 'Equal')
    return yes('Consistent', 'No consistency check has found a difference between the members.');
  // If no member responds, the last reported result still applies.
  const found = comparison.kind === 'Differs' ? comparison : previous.dataMismatch;
  if (found === undefined) return unknown('NotTold', 'No member has reported the result of a consistency check yet.');
  if (!found.isDecided) {
    return no(
      'NoQuorumAgrees',
      "The members' data differs, no majority agrees, and writes are rejected. Determine which member has the " +
        'correct data (runbook QuorateCorrupt). The operator makes no changes until then.',
    );
  }
  const { members } = found;
  return no(
    'MembersDiffer',
    `The data of ${listed(members)} differs from the majority's, and writes are rejected. The operator deletes ` +
      `nothing. Copy ${verb(members, 'its volume', 'their volumes')}, then replace ` +
      `${verb(members, 'the member', 'the members')} by deleting ` +
      `${listed(members.map((name) => `pvc/data-${name} and pod/${name}`))} (runbook QuorateCorrupt).`,
  );
};

export function replacing({ previous }: Facts): Finding | null {
  return previous.replacing === undefined
    ? null
    : no('Replacing', `${previous.replacing.name} is being replaced by a new member.`);
}

/** A restarting member is unavailable for a few seconds, which must not raise an alert. */
const BROKEN_AFTER_MS = 60_000;

/** `status.replacements` keeps old entries. A claim that is created this much later belongs to a scale-out. */
const SUCCESSOR_WITHIN_MS = 3_600_000;

export function brokenMembers({ members, view }: Facts): Finding | null {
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
export function pendingSuccessor({ view, previous: { replacements = [] } }: Facts): Finding | null {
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
  if (permanentReasons.has(reason)) return true;
  return lostSince !== undefined && nowMs - Date.parse(lostSince) >= BROKEN_AFTER_MS;
}

/** Reasons that do not resolve on their own. A member with one of them counts as broken immediately. */
const permanentReasons: ReadonlySet<string> = new Set([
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
