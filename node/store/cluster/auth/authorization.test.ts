import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import type { AuthState, Permission } from '../../commands/auth-state.ts';
import { del, put } from '../../testing/store-under-test.ts';
import { type Need, needsOf, permits } from './authorization.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

function stateWith(...permissions: Permission[]): AuthState {
  return {
    isEnabled: true,
    revision: 1,
    tokenKey: '',
    users: [{ name: 'u', passwordHash: null, roles: ['r', 'gone'], changedAt: 1 }],
    roles: [{ name: 'r', permissions }],
  };
}

const grant = (right: Permission['right'], key: string, end: string | null): Permission => ({
  right,
  key: base64(key),
  rangeEnd: end === null ? null : base64(end),
});
const need = (right: Need['right'], key: string, end: string | null = null): Need => ({
  right,
  key: Buffer.from(key),
  rangeEnd: end === null ? null : Buffer.from(end),
});

test('a range must be fully covered by one permission or by several without a gap', () => {
  const state = stateWith(grant('Read', 'a', 'c'), grant('ReadWrite', 'c', 'f'), grant('Read', 'x', null));
  assert.ok(permits(state, 'u', need('Read', 'a', 'f')));
  assert.ok(permits(state, 'u', need('Read', 'b')));
  assert.ok(permits(state, 'u', need('Read', 'x')));
  assert.ok(permits(state, 'u', need('Write', 'c', 'd')));
  for (const denied of [
    need('Read', 'a', 'g'),
    need('Read', 'a', '\0'),
    need('Read', '\0', 'b'),
    need('Read', 'f'),
    need('Read', 'xx'),
    need('Write', 'b'),
    need('Write', 'b', 'd'),
  ]) {
    assert.equal(permits(state, 'u', denied), false, JSON.stringify(denied));
  }
  assert.equal(permits(state, 'stranger', need('Read', 'b')), false);
  assert.ok(permits(stateWith(grant('Read', 'a', '\0')), 'u', need('Read', 'zz', '\0')));
});

test('a permission for a range applies to exactly the keys in it', async () => {
  const letters = 'abcdefgh';
  const ends = fc.option(fc.constantFrom(...letters.split(''), '\0'), { nil: null });
  const keys = fc.tuple(fc.constantFrom(...letters.split('')), ends);
  const holds = ([key, end]: readonly [string, string | null], letter: string): boolean =>
    end === null ? letter === key : letter >= key && (end === '\0' || letter < end);
  await fc.assert(
    fc.property(fc.array(keys, { maxLength: 5 }), fc.constantFrom(...letters.split('')), (granted, letter) => {
      const state = stateWith(...granted.map(([key, end]) => grant('Write', key, end)));
      assert.equal(
        permits(state, 'u', need('Write', letter)),
        granted.some((one) => holds(one, letter)),
      );
    }),
  );
});

test('a range is permitted exactly if each of its keys is', async () => {
  const letters = 'abcdefgh'.split('');
  const ranges = fc.tuple(fc.constantFrom(...letters), fc.constantFrom(...letters, '\0'));
  const keysIn = ([key, end]: readonly [string, string]): string[] =>
    letters.filter((letter) => letter >= key && (end === '\0' || letter < end));
  await fc.assert(
    fc.property(fc.array(ranges, { maxLength: 5 }), ranges, (granted, asked) => {
      if (keysIn(asked).length === 0) return;
      const state = stateWith(...granted.map(([key, end]) => grant('Read', key, end)));
      assert.equal(
        permits(state, 'u', need('Read', ...asked)),
        new Set(keysIn(asked)).isSubsetOf(new Set(granted.flatMap(keysIn))),
      );
    }),
  );
});

test('a check takes logarithmic time in the number of permissions', (t) => {
  const state = stateWith(...Array.from({ length: 1024 }, (_, n) => grant('ReadWrite', `k${n}/`, `k${n}0`)));
  assert.ok(permits(state, 'u', need('Write', 'k0/a')));
  const comparisons = [t.mock.method(Buffer, 'compare'), t.mock.method(Buffer.prototype, 'compare')];
  assert.ok(permits(state, 'u', need('Write', 'k999/a')));
  const count = comparisons.reduce((sum, { mock }) => sum + mock.callCount(), 0);
  assert.ok(count < 30, `${count} comparisons`);
});

test('a change of users or roles applies to the next check', () => {
  const state = stateWith(grant('Read', 'a', null));
  const states = [state, { ...state, roles: [] }, { ...state, users: [] }, state];
  assert.deepEqual(
    states.map((one) => permits(one, 'u', need('Read', 'a'))),
    [true, false, false, true],
  );
});

test('a transaction needs the permissions of all nested operations in both branches', () => {
  const put = (key: string, lease = 0n) =>
    ({
      kind: 'Put',
      key: Buffer.from(key),
      value: Buffer.alloc(0),
      lease,
      returnPrevious: true,
    }) as const;
  const remove = { kind: 'DeleteRange', key: Buffer.from('d'), rangeEnd: null, returnPrevious: false } as const;
  const inner = { kind: 'Txn', compares: [], success: [], failure: [put('deep', 7n)] } as const;
  const compare = {
    key: Buffer.from('c'),
    rangeEnd: null,
    comparison: 'Equal',
    target: 'Create',
    number: 0,
  } as const;
  const needs = needsOf({ kind: 'Txn', compares: [compare], success: [inner], failure: [remove] });
  assert.deepEqual(
    needs.keys.map(({ key, right }) => `${right} ${key}`),
    ['Read c', 'Write deep', 'Read deep', 'Write d'],
  );
  assert.deepEqual([needs.rank, needs.leases], ['User', [7n]]);
});

test('a write needs read permission only if it returns previous values', () => {
  for (const write of [put('k', 'v'), del('k')]) {
    const rights = (returnPrevious: boolean) => needsOf({ ...write, returnPrevious }).keys.map(({ right }) => right);
    assert.deepEqual([rights(false), rights(true)], [['Write'], ['Write', 'Read']]);
  }
});

test('a user without permissions may read only an empty range', () => {
  const mayReadTo = (end: string): boolean => permits(stateWith(), 'u', need('Read', 'b', end));
  assert.deepEqual(['b', 'c', '\0'].map(mayReadTo), [true, false, false]);
});

test('a put needs permissions for a lease only if it names one', () => {
  const leasesOf = (lease: bigint | 'Keep') => needsOf(put('k', 'v', { lease })).leases;
  assert.deepEqual([leasesOf(0n), leasesOf('Keep'), leasesOf(7n)], [[], [], [7n]]);
});
