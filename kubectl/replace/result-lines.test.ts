import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Invocation, resultLines } from './result-lines.ts';

const sameClass = { previousClassName: null };
const named: Invocation = {
  cluster: 'db',
  selection: { kind: 'Named', names: ['db-0', 'db-1', 'db-2'] },
  options: { namespace: 'apps', context: "Ada's" },
};

test('an interruption prints the command for the remaining members, in the same context', () => {
  const result = { replaced: ['db-1'], remaining: ['db-2', 'db-0'], successor: null };
  assert.deepEqual(resultLines({ ...result, end: { kind: 'Interrupted' } }, sameClass, named), [
    'Interrupted.',
    'To continue, run:',
    `  kubectl quorate replace db db-2 db-0 --context 'Ada'\\''s' --namespace apps`,
  ]);
});

test('an interruption after the last member prints no command', () => {
  const result = { replaced: ['db-1'], remaining: [], successor: null };
  assert.deepEqual(resultLines({ ...result, end: { kind: 'Interrupted' } }, sameClass, named), [
    'Interrupted.',
    'Replaced db-1.',
  ]);
});

const stuck = {
  replaced: [],
  remaining: ['db-0'],
  successor: { name: 'db-1', remedy: 'provide a PersistentVolume' },
  end: { kind: 'Stopped', why: 'timed out', operatorPlan: 'db-1 cannot be scheduled' },
} as const;
const byClass: Invocation = { cluster: 'db', selection: { kind: 'OtherClass' }, options: {} };

test("a stop at a successor prints the operator's plan, the remedy and the rollback", () => {
  assert.deepEqual(resultLines(stuck, { previousClassName: 'standard' }, byClass), [
    'Stopped: timed out',
    "The operator's plan: db-1 cannot be scheduled",
    'The operator continues to replace db-1. To unblock it, provide a PersistentVolume.',
    'If db-1 cannot join, revert spec.storage.storageClassName to "standard", and give it another claim:',
    '  kubectl quorate replace db db-1',
    'To continue once db-1 is healthy, run:',
    '  kubectl quorate replace db --other-storage-class',
  ]);
});

test('an interruption at the last successor prints only the command for that member', () => {
  assert.deepEqual(resultLines({ ...stuck, remaining: [], end: { kind: 'Interrupted' } }, sameClass, byClass), [
    'Interrupted.',
    'The operator continues to replace db-1.',
    'If db-1 cannot join, give it another claim:',
    '  kubectl quorate replace db db-1',
  ]);
});
