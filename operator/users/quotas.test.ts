/** Explores all combinations of requested, existing and manually set quotas. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ModelUsers } from '../members/testing/model-users.ts';
import type { PrefixQuota } from '../members/users.ts';
import { limitProblem, quotaChanges, quotasOf } from './quotas.ts';

const NAME = 'orders';
const limit = (prefix: string, keys: number): PrefixQuota => ({ prefix, keys, bytes: null, writesPerSecond: null });
const specs: readonly (readonly PrefixQuota[])[] = [
  [],
  [limit('a/', 1)],
  [limit('a/', 2)],
  [limit('a/b/', 1)],
  [limit('a/b/', 1), limit('c/', 1)],
];

/** Applies the planned changes, and crashes before the one at this index. */
function reconcile(members: ModelUsers, wanted: readonly PrefixQuota[], crashAt = Number.POSITIVE_INFINITY): void {
  for (const change of quotaChanges(NAME, wanted, members.stored('')).slice(0, crashAt)) members.apply(change);
}

test('after a crash between any two steps, the next reconciliation sets exactly the requested quotas', () => {
  for (const before of specs)
    for (const between of specs)
      for (const after of specs)
        for (let crashAt = 0; crashAt < 8; crashAt++) {
          const members = new ModelUsers();
          reconcile(members, before);
          reconcile(members, between, crashAt);
          reconcile(members, after);
          assert.deepEqual(new Set(members.limits), new Set(after));
          assert.deepEqual(quotaChanges(NAME, after, members.stored('')), []);
          assert.equal(limitProblem(NAME, after, members.stored('')), null);
          reconcile(members, []);
          assert.deepEqual([members.limits, members.roles.size], [[], 0]);
        }
});

test('a manually set quota is kept, even if it replaced a quota of the RaftUser', () => {
  for (const before of specs)
    for (const manual of [limit('a/', 9), limit('a/b/', 9)])
      for (const after of specs) {
        const members = new ModelUsers();
        reconcile(members, before);
        const isRefused = before.some(({ prefix }) => prefix !== manual.prefix && prefix.startsWith('a/'));
        if (isRefused) continue;
        members.apply({ kind: 'SetLimit', limit: manual });
        reconcile(members, after);
        assert.ok(members.limits?.includes(manual));
        const conflicts = after.some(({ prefix }) => prefix.startsWith('a/'));
        assert.equal(limitProblem(NAME, after, members.stored('')) !== null, conflicts);
        reconcile(members, []);
        assert.deepEqual([members.limits, members.roles.size], [[manual], 0]);
      }
});

test('quotas come from the permissions that have limits, with sizes in bytes', () => {
  const limits = { keys: 5, size: '1.5Ki', writesPerSecond: 7 };
  assert.deepEqual(
    quotasOf([
      { prefix: 'a/', access: 'ReadWrite', limits },
      { prefix: 'b/', access: 'Read' },
      { key: 'c', access: 'Read' },
    ]),
    [{ prefix: 'a/', keys: 5, bytes: 1536, writesPerSecond: 7 }],
  );
});
