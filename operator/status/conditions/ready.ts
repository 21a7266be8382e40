import { isHeldBack } from '../../api/deletion.ts';
import { listed, verb } from '../../api/sentence.ts';
import { authenticationPending, restrictionRefused } from '../../procedures/access/status.ts';
import { bootstrapping } from '../../procedures/bootstrap/status.ts';
import { deleting } from '../../procedures/deletion/status.ts';
import type { Facts } from '../../procedures/facts.ts';
import { causeOf, type Finder, type Finding, falseOf, no, yes } from '../../procedures/finding.ts';
import { dataConsistent, replacing } from '../../procedures/healing/status.ts';
import { stopping } from '../../procedures/hibernation/status.ts';
import { clusterIdConsistent } from '../../procedures/identity/status.ts';
import { scaling } from '../../procedures/membership/status.ts';
import { recovering } from '../../procedures/recovery/status.ts';
import { restoringInPlace } from '../../procedures/restore/status.ts';
import { outdated, unsupported } from '../../procedures/rollout/status.ts';
import { standbyNotReady } from '../../procedures/standby/status.ts';
import { revisionPending, storageNotReady } from '../../procedures/volumes/status.ts';
import { available } from './available.ts';
import { progressing } from './progressing.ts';

/** Reports the first of these findings that applies, the most important ones first. */
export const ready: Finder = (facts) =>
  deleting(facts) ??
  stopping(facts) ??
  stopped(facts) ??
  falseOf(clusterIdConsistent(facts)) ??
  unsupported(facts) ??
  restoringInPlace(facts) ??
  bootstrapping(facts) ??
  recovering(facts) ??
  unavailable(facts) ??
  falseOf(dataConsistent(facts)) ??
  standbyNotReady(facts) ??
  falseOf(progressing(facts)) ??
  replacing(facts) ??
  scaling(facts) ??
  outdated(facts) ??
  notReady(facts) ??
  revisionPending(facts) ??
  authenticationPending(facts) ??
  storageNotReady(facts) ??
  restrictionRefused(facts) ??
  yes(
    isHeldBack(facts.cluster) ? 'DeletionProtected' : 'Healthy',
    `${facts.voters.ready.length} of ${facts.voters.wanted} voters are ready, and the cluster matches its spec.`,
  );

function stopped(facts: Facts): Finding | null {
  return facts.cluster.spec.replicas === 0 ? unavailable(facts) : null;
}

function unavailable(facts: Facts): Finding | null {
  const finding = available(facts);
  return finding.status === 'True' ? null : finding;
}

function notReady(facts: Facts): Finding | null {
  const { members, wantedInstances } = facts;
  const unavailable = members.filter(
    ({ name, ready }) => !ready && wantedInstances.some((instance) => instance.name === name),
  );
  if (unavailable.length === 0) return null;
  return no(
    'MembersNotReady',
    `${causeOf(facts)}${listed(unavailable.map(({ name, reason }) => `${name} (${reason})`))} ${verb(unavailable, 'is', 'are')} not ready.`,
  );
}
