import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiReplication } from '../../client/api/replication.ts';
import { type FailoverOptions, failOver } from './failover.ts';

/** The question of a failover that the user cancels. The standby has no method that could change it. */
async function questionFor(change: Partial<ApiReplication>): Promise<string> {
  const replication = { state: 'Following', complete: true, epoch: 1, ...change };
  const options = {
    standby: { followed: async () => ({ source: 'c1', revision: 7, replication }) },
    source: null,
    acceptsIncomplete: true,
    confirm: (question: string) => Promise.reject(question),
  };
  return failOver(options as unknown as FailoverOptions).then(() => assert.fail('nothing was asked'), String);
}

test('a failover asks first, and says what may be lost', async () => {
  const synced = { revision: 7, time: '2026-12-18T14:05:00Z' };
  for (const [change, question] of [
    [{ synced }, /^The standby was last in sync at 2026-12-18T14:05:00Z\..* lost\. Promote the standby\?$/],
    [{ synced, problem: 'no route' }, /The follower reports: no route\. Promote/],
    [{}, /^It is unknown when the standby was last in sync/],
    [{ state: 'Unverified' }, /^It is unknown whether the standby has a complete copy/],
    [{ state: 'Copying', complete: false }, /^The standby has no complete copy/],
    [{ state: 'Diverged', reason: 'key "a" differs' }, /has diverged from its source \(key "a" differs\)/],
    [{ state: 'Fenced' }, /fenced in favor of cluster c1, whose writes will be lost/],
  ] as const)
    assert.match(await questionFor(change), question);
});
