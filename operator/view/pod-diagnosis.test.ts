/** Tests the diagnosis of a pod that does not start. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../decide/decide.ts';
import { clusterOf, instanceOf, observedOf, podOf, votersSet } from '../observe/testing/healthy.ts';
import { warnPending, warnRefused } from '../observe/testing/warnings.ts';
import { viewOf } from './cluster-view.ts';
import { lacksObject, whyUnresponsive } from './pod-diagnosis.ts';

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
