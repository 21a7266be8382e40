/** Decides whether a new volume can help a member: its cause permits that (view/causes.ts), and has lasted long enough. */

import assert from 'node:assert/strict';
import type { ApiMember } from '../../client/api/membership.ts';
import { findHomeNode } from '../observe/types.ts';
import type { ClusterView, Instance } from '../view/cluster-view.ts';
import { isInContactWithLeader, isReadyButUnreachable } from '../view/connectivity.ts';
import { type Diagnosis, diagnose, isKnownToRun } from '../view/diagnosis.ts';
import { failedTemplateAdvice, findDirectFailure, isTemplateRuledOut } from '../view/failed-template.ts';
import { importState } from '../view/import-state.ts';
import { lostForMs, lostTimeoutMs } from '../view/lost-members.ts';
import { awaitsDisk } from '../view/mount-failure.ts';
import { needsTrials, runsProvenTemplate } from '../view/proven-template.ts';
import { deadNodeBlocker } from './dead-node.ts';
import {
  describeDataLoss,
  describeUnavailability,
  explainGracePeriod,
  explainKeptVolume,
  explainRunning,
  type Verdict,
} from './replacement-verdict.ts';

export function assess(view: ClusterView, instance: Instance, member: ApiMember): Verdict {
  const diagnosis = diagnose(view, instance);
  if (diagnosis.replacement === 'AtOnce') return { kind: 'Replace', why: describeDataLoss(instance, diagnosis.cause) };
  // A member that missed the import from etcd has no incarnation, and can join only while the cluster still lists it.
  if (member.incarnation === '' && instance.volume !== null) {
    const advice = 'to replace it instead, delete its PersistentVolumeClaim and its pod';
    return { kind: 'Await', why: `${importState(instance)}; ${advice}` };
  }
  if (isKnownToRun(instance)) return explainRunning(view, instance, diagnosis.cause);
  if (isReadyButUnreachable(instance) || isInContactWithLeader(view, member)) return { kind: 'Leave', why: null };
  if (diagnosis.replacement === 'OnDeadNode' && deadNodeBlocker(view, instance) === null)
    return {
      kind: 'Replace',
      why: `its node ${findHomeNode(instance)?.name} is dead, and the leader has no contact with it`,
    };
  const isDue = (lostForMs(view, instance.name) ?? 0) >= view.spec.healing.notReadyAfterSeconds * 1000;
  return isDue ? assessAfterTimeout(view, instance, diagnosis) : explainGracePeriod(view, instance, diagnosis);
}

function assessAfterTimeout(view: ClusterView, instance: Instance, { cause, replacement }: Diagnosis): Verdict {
  const { pod, volume } = instance;
  const unavailable = describeUnavailability(view);
  if (volume?.phase === 'Lost') return { kind: 'Replace', why: `${unavailable}, and its volume is lost` };
  if (pod === null && volume === null)
    return { kind: 'Replace', why: `${unavailable}, and its volume no longer exists` };
  switch (replacement) {
    case 'Never':
    case 'OnDeadNode':
      return explainKeptVolume(view, instance, cause);
    case 'AfterDiskTimeout':
      return assessLocalDisk(view, instance);
    case 'AtOnce':
    case 'AfterTimeout':
      return (lostForMs(view, instance.name) ?? 0) >= lostTimeoutMs(view, instance)
        ? assessTemplates(view, instance)
        : explainKeptVolume(view, instance, cause);
  }
}

function assessTemplates(view: ClusterView, instance: Instance): Verdict {
  const unavailable = describeUnavailability(view);
  const doubt = templateDoubt(view, instance);
  if (doubt !== null) return { kind: 'Leave', why: `${unavailable}, but ${doubt}` };
  const reason = instance.pod?.waitingReason ?? null;
  return { kind: 'Replace', why: reason === null ? unavailable : `${unavailable} (${reason})` };
}

/** Why a pod template, rather than the volume, may keep the member down; null if the templates are ruled out. */
function templateDoubt(view: ClusterView, instance: Instance): string | null {
  const { pod, set } = instance;
  if (isTemplateRuledOut(view, instance)) return null;
  if (needsTrials(view, set)) {
    const hasNoRepair = instance.isOpening || awaitsDisk(instance);
    return hasNoRepair && runsProvenTemplate(view, instance)
      ? null
      : 'it must fail with both the new and the proven pod template first';
  }
  const worksElsewhere = view.instances.some(
    (other) => other.isHealthy && other.set === set && other.pod?.templateHash === pod?.templateHash,
  );
  if (!worksElsewhere)
    return 'no other member is healthy with the same pod template yet: revert the spec or, if its disk has failed, delete its PersistentVolumeClaim and its pod';
  // A new volume comes with a new pod, which would not start.
  const failed = findDirectFailure(view);
  return failed === undefined ? null : failedTemplateAdvice(view, failed);
}

/** A deleted node can register again with its disk intact, so it must first be gone for `notReadyAfterSeconds`. */
function assessLocalDisk(view: ClusterView, { name, volume }: Instance): Verdict {
  const disk = volume?.disk;
  assert(disk?.kind === 'InNode');
  const unavailable = describeUnavailability(view);
  const { notReadyAfterSeconds } = view.spec.healing;
  const goneSince = view.status.members?.find((member) => member.name === name)?.diskLostSince;
  if (goneSince === undefined || view.nowMs - Date.parse(goneSince) < notReadyAfterSeconds * 1000) {
    return { kind: 'Leave', why: `${unavailable}, but node ${disk.node}, which has its disk, may still return` };
  }
  return { kind: 'Replace', why: `${unavailable}, and its disk was local to node ${disk.node}, which is gone` };
}
