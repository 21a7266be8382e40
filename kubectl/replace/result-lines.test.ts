import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Invocation, resultLines } from './result-lines.ts';

const named: Invocation = {
  cluster: 'db',
  selection: { kind: 'Named', names: ['db-0', 'db-1', 'db-2'] },
  options: { namespace: 'apps', context: "Ada's" },
};

test('an interruption prints the command for the remaining members, in the same context', () => {
  const result = { replaced: ['db-1'], remaining: ['db-2', 'db-0'], successor: null };
  assert.deepEqual(resultLines({ ...result, end: { kind: 'Interrupted' } }, named), [
    'Interrupted.',
    'To continue, run:',
    `  kubectl quorate replace db db-2 db-0 --context 'Ada'\\''s' --namespace apps`,
  ]);
});

test('an interruption after the last member prints no command', () => {
  const result = { replaced: ['db-1'], remaining: [], successor: null };
  assert.deepEqual(resultLines({ ...result, end: { kind: 'Interrupted' } }, named), ['Interrupted.', 'Replaced db-1.']);
});

test("a claim that stays unbound prints the operator's plan and the rollback", () => {
  const result = { replaced: [], remaining: ['db-0'], successor: { name: 'db-1', isClaimUnbound: true } };
  const end = { kind: 'Stopped', why: 'timed out', operatorPlan: 'db-1 cannot be scheduled' } as const;
  assert.deepEqual(resultLines({ ...result, end }, { cluster: 'db', selection: { kind: 'OtherClass' }, options: {} }), [
    'Stopped: timed out',
    "The operator's plan: db-1 cannot be scheduled",
    'The operator continues to replace db-1.',
    'Once db-1 is healthy, run:',
    '  kubectl quorate replace db --other-storage-class',
    'If the StorageClass cannot provision a volume, revert spec.storage.storageClassName, and run:',
    '  kubectl quorate replace db db-1',
  ]);
});
