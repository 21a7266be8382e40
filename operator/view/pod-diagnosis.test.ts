/** Tests the diagnosis of a pod that does not start. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../decide/decide.ts';
import { clusterOf, instanceOf, observedOf, podOf, volumeOf, votersSet } from '../observe/testing/healthy.ts';
import { warnPending, warnRefused } from '../observe/testing/warnings.ts';
import type { SchedulingCause } from '../observe/types.ts';
import { viewOf } from './cluster-view.ts';
import {
  awaitsScheduler,
  fileRestoreBlocker,
  hasUnknownCause,
  lacksCapacity,
  lacksObject,
  nodeFencingAdvice,
  problemsOf,
  storageClassProblem,
  whyUnresponsive,
} from './pod-diagnosis.ts';
import {
  assertCases,
  combine,
  crashing,
  down,
  lostNode,
  podless,
  unschedulable,
  withWarning,
} from './testing/scene.ts';

test('the plan points to the relevant events for a pod that is not created or does not start', () => {
  const cluster = clusterOf({}, { hasFormed: false, target: { replicas: 3, readReplicas: 0, generation: 1 } });
  delete (cluster.status as { clusterID?: string }).clusterID;
  const { plan } = decide(
    viewOf(
      observedOf({
        cluster: { ...cluster, metadata: { ...cluster.metadata, finalizers: ['quorate.dev/volumes'] } },
        configuration: null,
        sets: { Voters: votersSet, Readers: null },
        instances: [
          instanceOf(0, { pod: null, volume: null, report: null }),
          instanceOf(1, { pod: podOf(1, { phase: 'Pending', isReady: false }), volume: null, report: null }),
          instanceOf(2, { volume: null, report: { kind: 'Unreachable', error: 'connection refused' } }),
        ],
      }),
    ),
  );
  assert.deepEqual(plan.blockers, [
    'pod db-0 does not exist yet (if this persists, check the events of StatefulSet db)',
    'pod db-1 has not started yet (if this persists, check its events)',
    'db-2 is not responding yet: connection refused',
  ]);
});

test('a Kubernetes warning is quoted directly instead of pointing to events', () => {
  const warnings = ['pods "db-0" is forbidden: exceeded quota', 'secret "nope" not found'];
  const { instances } = viewOf(
    observedOf({
      configuration: null,
      instances: [
        instanceOf(0, { pod: null, report: null, warning: warnRefused(warnings[0]!) }),
        instanceOf(1, {
          pod: podOf(1, { phase: 'Pending', isReady: false }),
          report: null,
          warning: warnPending('FailedMount', warnings[1]!),
        }),
      ],
    }),
  );
  assert.deepEqual(instances.map(whyUnresponsive), [
    'pod db-0 does not exist yet: pods "db-0" is forbidden: exceeded quota',
    'pod db-1 cannot start: secret "nope" not found',
  ]);
  assert.deepEqual(instances.map(lacksObject), [false, true], 'with a new volume the second would wait as well');
});

test("the explanation of a silent member names the pod's most specific problem, and the fix", () => {
  const exited = { pod: { exitMessage: 'bad flag' } };
  const rejectedFor = (change: object) =>
    combine({ pod: { unschedulable: { causes: [], message: '0/3 nodes', ...change } } });
  assertCases((_, instance) => whyUnresponsive(instance), down, {
    'an unready node': [
      'pod db-2 cannot start: its node node-2 is not ready',
      { pod: { phase: 'Pending', node: lostNode } },
    ],
    'no node': [
      'pod db-2 has not started yet (if this persists, check its events)',
      { pod: { phase: 'Pending', node: null } },
    ],
    'running on an unready node': ['db-2 is not responding yet', { pod: { node: lostNode } }],
    'an exit': ['container member of pod db-2 exits: bad flag', exited],
    'a crash loop': ['container member of pod db-2 exits: bad flag', exited, crashing],
    'another wait after an exit': [
      'pod db-2 cannot start: CreateContainerError',
      exited,
      { pod: { waitingReason: 'CreateContainerError', oomKilledMs: 0 } },
    ],
    'an OOM kill': [
      'pod db-2 keeps exceeding its memory limit (OOMKilled): raise spec.resources.limits.memory',
      crashing,
      { pod: { oomKilledMs: 0 } },
    ],
    'Node.js': [
      'Node.js cannot start in pod db-2 (bad flag): fix the injector or the configuration that causes this, and then delete the pod',
      exited,
      { pod: { runtimeFailedMs: 0 } },
    ],
    'a download': ['pod db-2 cannot fetch the snapshot: HTTP 403', { pod: { fetchError: 'HTTP 403' } }],
    'another container': [
      'the proxy exits',
      crashing,
      { pod: { containerProblem: { cause: 'Failing', message: 'the proxy exits' } } },
    ],
    'an image': ['pod db-2 cannot pull image quorate:1.0.0: ErrImagePull', { pod: { waitingReason: 'ErrImagePull' } }],
    'a rewritten image': [
      'pod db-2 cannot pull image mirror (rewritten from quorate:1.0.0 by an admission webhook): ErrImagePull',
      { pod: { waitingReason: 'ErrImagePull', rewrittenImage: 'mirror' } },
    ],
    'node labels': [
      'pod db-2 cannot be scheduled (spec.scheduling requires the nodes to be labeled with zone): 0/3 nodes',
      rejectedFor({ causes: ['TopologySpread'], missingLabels: ['zone'] }),
    ],
    'several fields': [
      'pod db-2 cannot be scheduled (check spec.scheduling and spec.storage): 0/3 nodes',
      rejectedFor({ causes: ['AntiAffinity', 'NodeSelector', 'Cordoned', 'UnboundClaim'] }),
    ],
    'no field': ['pod db-2 cannot be scheduled: 0/3 nodes', rejectedFor({ causes: ['Cordoned'] })],
  });
});

test('a StorageClass is blamed only for a blank claim, and only if it is missing', () => {
  const fix =
    ', or provide PersistentVolumes; if the cluster has no data yet, you can instead recreate it with another spec.storage.storageClassName';
  const fast = (isMissing: boolean) => ({ volume: { storageClass: { name: 'fast', isMissing } } });
  const blank = { volume: { isBlank: true } } as const;
  assertCases(
    (_, { volume }) => storageClassProblem(volume),
    {},
    {
      'no class': [`the claims name no StorageClass: set a default class${fix}`, blank],
      'a missing class': [`StorageClass fast does not exist: create it${fix}`, blank, fast(true)],
      'an existing class': [null, blank, fast(false)],
      'a bound claim': [null, fast(true)],
    },
  );
});

test('a pod lacks capacity only if other pods are in its way', () => {
  const lacksFor = (...reasons: readonly SchedulingCause[]) =>
    lacksCapacity(podOf(0, { unschedulable: { causes: reasons, message: '' } }));
  for (const cause of [
    'InsufficientResources',
    'TooManyPods',
    'HostPortTaken',
    'AntiAffinity',
    'TopologySpread',
  ] as const)
    assert.equal(lacksFor('Cordoned', cause), true, cause);
  assert.equal(lacksFor('NodeSelector', 'Cordoned', 'UnboundClaim'), false);
  assert.equal(lacksCapacity(podOf(0)), false);
});

test('a cause is unknown unless Kubernetes explains it, and the location of the disk is known', () => {
  assertCases((_, instance) => hasUnknownCause(instance), down, {
    'a missing pod': [true, podless],
    'a refused pod': [false, podless, withWarning('PodRefused')],
    'no warning': [false],
    'an unknown warning': [true, withWarning('Unknown')],
    'a known warning': [false, withWarning('MissingObject')],
    'a known rejection': [false, unschedulable],
    'a known rejection without a claim': [false, unschedulable, { volume: null }],
    'an unknown rejection': [true, { pod: { unschedulable: { causes: [], message: '' } } }],
    'an unknown disk': [true, unschedulable, { volume: { disk: { kind: 'NotKnown' } } }],
  });
});

test("an added init container may be restoring files only on a member's volume that this RaftCluster has not adopted", () => {
  assertCases(
    fileRestoreBlocker,
    { pod: { foreignInitContainer: 'restore' }, volume: { ownerUid: 'earlier' } },
    {
      'not adopted': ['init container restore may be restoring the files of db-2; if not, delete the pod'],
      adopted: [null, { volume: { ownerUid: 'cluster-uid' } }],
      "no member's": [null, { volume: { clusterId: null } }],
      'no volume': [null, { volume: null }],
      'no pod': [null, podless],
    },
  );
});

test('the advice for a lost node warns about a local disk, and ends once the node is fenced', () => {
  const fence = 'bring node node-2 back, taint it with node.kubernetes.io/out-of-service, or delete it';
  const local = volumeOf(2, { disk: { kind: 'InNode', node: 'node-2', isNodeGone: false } });
  assert.equal(nodeFencingAdvice(lostNode), fence);
  assert.equal(nodeFencingAdvice(lostNode, volumeOf(2)), fence);
  assert.equal(
    nodeFencingAdvice(lostNode, local),
    `${fence} (the last two give up its local disk, so provide a spare node and volume first)`,
  );
  for (const change of [{ exists: false }, { isOutOfService: true }])
    assert.equal(
      nodeFencingAdvice({ ...lostNode, ...change }),
      'Kubernetes will remove the pod soon because node node-2 is gone',
    );
});

test('only the known problems of the named members are listed', () => {
  const failing = { otherPod: { waitingReason: 'CreateContainerError' } };
  assertCases((view) => problemsOf(view, ['db-2']), failing, {
    silent: [[], down],
    missing: [[], podless],
    crashing: [['pod db-2 cannot start: CrashLoopBackOff'], crashing],
    refused: [['pod db-2 does not exist yet: a PodRefused warning'], podless, withWarning('PodRefused')],
  });
});

test('a pod awaits a scheduler only if its claim is bound, and nothing has placed or rejected it', () => {
  assertCases((_, instance) => awaitsScheduler(instance), combine(down, { pod: { phase: 'Pending', node: null } }), {
    bound: [true],
    unbound: [false, { volume: { phase: 'Pending' } }],
    'no claim': [false, { volume: null }],
    rejected: [false, unschedulable],
  });
});
