import { test } from 'node:test';
import { notReadyReason } from './status-reasons.ts';
import { assertCases, crashing, down, lostNode, podless, unschedulable } from './testing/scene.ts';

test('the reason for an unready member quotes a disruption, then Kubernetes, then the member', () => {
  assertCases(
    (_, instance) => notReadyReason(instance),
    { pod: { isReady: false } },
    {
      missing: ['PodMissing', podless],
      terminating: ['Terminating', crashing, { pod: { deletionDueMs: 0, node: lostNode } }],
      'an unready node': ['NodeNotReady', crashing, { pod: { node: lostNode } }],
      'a deleted node': ['NodeGone', { pod: { node: { ...lostNode, exists: false } } }],
      rejected: ['Unschedulable', unschedulable],
      waiting: ['CrashLoopBackOff', crashing],
      pending: ['PodPending', down, { pod: { phase: 'Pending' } }],
      silent: ['Unreachable', down],
      parked: ['Damaged', { report: { state: 'Parked', reason: 'Damaged' } }],
      joining: ['Joining', { report: { state: 'Joining' } }],
      differing: ['DataDiffers', { observed: { comparison: { kind: 'Differs', members: ['db-2'], isDecided: true } } }],
      'catching up': ['NotReady'],
    },
  );
});
