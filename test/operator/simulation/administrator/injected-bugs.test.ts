// @test {"releaseOnly": true}

/** Checks that the administrator's tasks find injected bugs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations } from '../../../../operator/api/names.ts';
import { decide } from '../../../../operator/decide/decide.ts';
import { bugs as modelBugs } from '../../../../operator/decide/testing/injected-bugs.ts';
import type { ObjectMeta } from '../../../../operator/kube/types.ts';
import type { Observed, ObservedInstance } from '../../../../operator/observe/types.ts';
import { statusOf } from '../../../../operator/status/status-of.ts';
import { viewOf } from '../../../../operator/view/cluster-view.ts';
import { type Options, simulate } from '../run.ts';
import { KEY } from '../stored-cluster.ts';
import type { TaskName } from './tasks.ts';

/** An operator that decides on a distorted observation. */
function seeing(distort: (observed: Observed) => Partial<Observed>): Options {
  return { decide: ({ observed }) => decide(viewOf({ ...observed, ...distort(observed) })) };
}

/** An operator that sees these fields in every pod or volume. */
function seeingIn(part: 'pod' | 'volume', fields: (observed: Observed) => object): Options {
  return seeing((observed) => ({
    instances: observed.instances.map((instance) =>
      instance[part] === null ? instance : { ...instance, [part]: { ...instance[part], ...fields(observed) } },
    ),
  }));
}

/** An operator that sees the returned fields in each instance. */
function seeingInstances(distort: (instance: ObservedInstance) => Partial<ObservedInstance> | undefined): Options {
  return seeing(({ instances }) => ({
    instances: instances.map((instance) => ({ ...instance, ...distort(instance) })),
  }));
}

const readsAttachmentFromText = seeingInstances(({ warning }) =>
  warning?.cause === 'DiskAttach' && !warning.message.includes('Attach')
    ? { warning: { ...warning, cause: 'DiskMount', sinceMs: 0 } }
    : undefined,
);

const readsDeadZoneFromText = seeingInstances(({ pod, volume }) =>
  volume !== null && pod?.unschedulable?.message.includes('taint')
    ? { volume: { ...volume, disk: { kind: 'OnNetwork', isStranded: true } } }
    : undefined,
);

const keepsOwnerReferences: Options = {
  mutated: (kind, written) => {
    const metadata = written['metadata'] as ObjectMeta | undefined;
    if (kind !== 'Secret' || metadata?.ownerReferences !== null) return written;
    const uid = metadata.annotations?.[annotations.ownerUid];
    return { ...written, metadata: { ...metadata, ownerReferences: [{ kind: 'RaftCluster', uid }] } };
  },
};

const deletesDamagedVolumes: Options = {
  decide: (view) => {
    const volume = view.instances.find(({ status }) => status?.reason === 'Damaged')?.volume ?? null;
    if (volume === null) return decide(view);
    return { ...decide(view), action: { kind: 'DisposeVolume', volume, ownerUid: view.cluster.metadata.uid } };
  },
};

const ignoresRestore = seeing(() => ({ origin: { kind: 'Marked' } }));

/** Bugs of the model checker that the simulation finds only by their consequences. */
const gateBugs = modelBugs
  .filter(({ name }) => /failed template|timer|is terminating|injected container|broken pod/.test(name))
  .map(
    ({ name, make, caught }) =>
      [
        name,
        /failed template/.test(name) ? 'abandonBadEdit' : 'combineDisruptions',
        { decide: make() },
        caught,
      ] as const,
  );

const bugs: readonly (readonly [name: string, task: TaskName, bug: Options, problem: RegExp])[] = [
  ...gateBugs,
  [
    'never restores the proven template',
    'abandonBadEdit',
    seeing(({ sets }) => {
      if (sets.Voters === null) return {};
      const { proven: _, ...Voters } = sets.Voters;
      return { sets: { ...sets, Voters } };
    }),
    /an edit that cannot run/,
  ],
  [
    'retries a failed template with a constant delay',
    'abandonBadEdit',
    seeing(({ cluster }) => {
      const { rollout } = cluster.status;
      return {
        cluster: { ...cluster, status: { ...cluster.status, rollout: rollout && { ...rollout, failures: 0 } } },
      };
    }),
    /less than \d+ s after the last failure/,
  ],
  [
    'waits for a disk that cannot be mounted',
    'endureLastingFaults',
    seeingInstances(({ warning }) => warning && { warning: { ...warning, cause: 'Unknown' } }),
    /no progress.*MountVolume.SetUp/,
  ],
  [
    'takes "Waiting for detach" for a mount failure',
    'changeNodePool',
    readsAttachmentFromText,
    /a healthy disk ends a trial/,
  ],
  [
    'takes the first mount error as final',
    'changeNodePool',
    seeingInstances(({ warning }) => warning && { warning: { ...warning, sinceMs: 0 } }),
    /a healthy disk ends a trial/,
  ],
  ['takes any taint for a dead zone', 'fillNodes', readsDeadZoneFromText, /a recovery is offered although/],
  ['does not wait for restored objects', 'restoreNamespace', ignoresRestore, /displaces the original|just restored/],
  ['bootstraps a restored RaftCluster', 'restoreVolumesLate', ignoresRestore, /starts on empty volumes/],
  [
    'restarts restored pods',
    'restoreNamespace',
    seeingIn('pod', ({ cluster }) => ({ madeForUid: cluster.metadata.uid })),
    /just restored/,
  ],
  [
    'interrupts a file restore',
    'restoreNamespace',
    seeingIn('pod', () => ({ foreignInitContainer: undefined })),
    /just restored/,
  ],
  [
    'overlooks a copied claim',
    'restoreNamespace',
    seeingIn('volume', () => ({ isCopy: undefined })),
    /clients have seen/,
  ],
  [
    'never raises the revision',
    'restoreSnapshots',
    seeingIn('volume', () => ({ minRevision: 0 })),
    /were restored from copies/,
  ],
  ['starts a clone', 'cloneCluster', seeingIn('volume', () => ({ home: KEY })), /clone are started/],
  ['keeps owner references under protection', 'deleteInForeground', keepsOwnerReferences, /has deletion protection/],
  [
    "ignores another application's labels",
    'reuseClaimName',
    seeingIn('volume', () => ({ otherApplication: undefined })),
    /etcd's volume/,
  ],
  [
    'owns every claim with a matching name',
    'reuseClaimName',
    seeingIn('volume', () => ({ isLabelled: true })),
    /foreign data/,
  ],
  ['wipes damaged members without a quorum', 'damageMajority', deletesDamagedVolumes, /is deleted/],
  [
    'follows its image to an older data format',
    'rollOperatorBack',
    seeing(() => ({ operatorFormat: 2 })),
    /too old for its data/,
  ],
  [
    'waits for a member that its image has parked',
    'rollOperatorBack',
    seeing(({ instances }) => ({
      instances: instances.map((instance) =>
        instance.report?.kind === 'Responded' && instance.report.status.reason === 'NewerFormat'
          ? { ...instance, report: null }
          : instance,
      ),
    })),
    /not recovered|steady state has/,
  ],
  [
    'disables authentication too early',
    'requireAuthentication',
    seeingIn('pod', () => ({ requiresAuth: undefined })),
    /reject all clients|not opened/,
  ],
  [
    'reports Ready before authentication is on',
    'requireAuthentication',
    { statusOf: (view, ...rest) => statusOf({ ...view, spec: { ...view.spec, authentication: 'Disabled' } }, ...rest) },
    /Ready is True/,
  ],
  [
    'exposes a Service before authentication is on',
    'inviteClients',
    { decide: (view) => ({ ...decide(view), desired: { ...decide(view).desired, withholdsExternalService: false } }) },
    /exposed without authentication/,
  ],
];

for (const [name, task, bug, problem] of bugs) {
  test(`detects an injected bug: ${name}`, async () => {
    await assert.rejects(
      async () => {
        for (let seed = 1; seed <= 50; seed++) await simulate(seed, { ...bug, task });
      },
      { problem },
    );
  });
}
