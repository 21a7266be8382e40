/** What `kubectl quorate replace` will do, as the user confirms it. Pure. */

import { setName } from '../../operator/api/names.ts';
import { bytesText } from '../../operator/api/quantity.ts';
import { mayBeHealthy } from '../../operator/gate/manual-replacement.ts';
import type { Instance } from '../../operator/view/cluster-view.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { describeClass, findPreviousClass, listOutdatedTemplates, specifiedBytes } from './claim-templates.ts';
import { describeMissingVolume, lacksVolume, type NewClaim, predictClaims } from './new-claims.ts';
import { listRefusals } from './refusals.ts';
import type { Situation } from './situation.ts';
import { findVoterWithoutVolume, isUnfinished, type Selection, selectTargets } from './targets.ts';

/** A member, and the only claim that may be deleted for it. `claimUid` is null if it has no claim. */
export type Target = { readonly name: string; readonly claimUid: string | null };

export type Plan = {
  /** `spec.storage.storageClassName` when the plan was made. */
  readonly className: string | undefined;
  /** The class that a rollback returns to; null if the class has not changed. */
  readonly previousClassName: string | null;
  /** The UIDs of the StatefulSets to recreate. */
  readonly setUids: readonly string[];
  readonly targets: readonly Target[];
  readonly lines: readonly string[];
  readonly warnings: readonly string[];
};

/**
 * Null if there is nothing to do. A plan without lines only waits for the claim of a voter.
 *
 * @throws UserError with all refusals
 */
export function makePlan(situation: Situation, selection: Selection): Plan | null {
  const { cluster, spec } = situation.view;
  const { name } = cluster.metadata;
  const className = spec.storage.storageClassName;
  const instances = selectTargets(situation, selection);
  const outdated = listOutdatedTemplates(situation);
  const hasWrites = instances.length > 0 || outdated.length > 0;
  if (!hasWrites && findVoterWithoutVolume(situation.view) === undefined) {
    if (className !== undefined) return null;
    throw new UserError(
      `RaftCluster ${name} names no StorageClass: set spec.storage.storageClassName, or name members`,
    );
  }
  const refusals = hasWrites ? listRefusals(situation, instances) : [];
  if (refusals.length > 0)
    throw new UserError([`cannot replace members of ${name}; nothing was changed:`, ...refusals].join('\n- '));
  const claims = predictClaims(situation, instances);
  const steps = [
    ...outdated.map(({ set }) => `recreate StatefulSet ${setName(name, set)} to match the spec; its pods keep running`),
    ...claims.map((claim) => describeReplacement(situation, claim)),
  ];
  return {
    className,
    previousClassName: findPreviousClass(situation, instances),
    setUids: outdated.map(({ setUid }) => setUid),
    targets: instances.map((instance) => ({ name: instance.name, claimUid: instance.volume?.uid ?? null })),
    lines: steps.map((step, index) => `${index + 1}. ${step}`),
    warnings: listWarnings(situation, claims),
  };
}

function describeReplacement(situation: Situation, { instance, finalBytes }: NewClaim): string {
  const { view } = situation;
  const { name, volume } = instance;
  const excess =
    finalBytes > specifiedBytes(view) ? `, which exceeds spec.storage.size (${view.spec.storage.size}),` : '';
  const successor = `the new claim has ${bytesText(finalBytes)}${excess} and ${describeClass(situation.storage.name)}`;
  const verb = isUnfinished(situation, instance) ? 'finish replacing' : 'replace';
  const subject = `${verb} ${name} (${describeRole(situation, instance)})`;
  if (volume === null) return `${subject}: it has no claim; ${successor}`;
  if (volume.isTerminating) return `${subject}: claim ${volume.name} is already being deleted; ${successor}`;
  const content = volume.isBlank ? 'never bound' : bytesText(volume.capacityBytes ?? volume.requestedBytes);
  return `${subject}: delete claim ${volume.name} (${content}, ${describeClass(volume.storageClass?.name ?? '')}); ${successor}`;
}

function describeRole({ view }: Situation, instance: Instance): string {
  if (!mayBeHealthy(instance))
    return instance.reported?.reason === undefined ? 'not healthy' : instance.reported.reason;
  if (instance.set === 'Readers') return 'read replica';
  return instance === view.leader ? 'leader' : 'follower';
}

function listWarnings(situation: Situation, claims: readonly NewClaim[]): readonly string[] {
  const { operator, storage } = situation;
  return [
    ...(operator.kind === 'Unknown' ? ['cannot check that an operator is running: its Lease is not readable'] : []),
    ...(storage.kind === 'NotKnown'
      ? [`cannot check that ${describeClass(storage.name)} exists: you may not list storageclasses`]
      : []),
    ...(storage.kind !== 'NotKnown' && storage.provisioner === 'NotKnown' && claims.length > 0
      ? [
          `cannot check that ${describeClass(storage.name)} provisions volumes: if its provisioner is only a ` +
            'placeholder, create a PersistentVolume for each member',
        ]
      : []),
    ...claims.filter(lacksVolume).map((claim) => describeMissingVolume(situation, claim)),
  ];
}
