import assert from 'node:assert/strict';
import test from 'node:test';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import type { StoredEvent } from '../engine/layout/row-values.ts';
import { THRESHOLDS } from '../engine/thresholds.ts';
import { span } from '../testing/store-under-test.ts';
import { startOf } from './position.ts';
import { WatchGroup } from './watch-group.ts';
import { type WatchedStore, Watcher } from './watcher.ts';

function eventAt(sub: number): StoredEvent {
  const item = {
    key: Buffer.from(`k${sub}`),
    value: Buffer.of(),
    createRevision: 2,
    modRevision: 2,
    version: 1,
    lease: 0n,
  };
  return { kind: 'Put', item, sub, previous: null };
}

test('a group does not complete a revision for a watch that has left it for lack of memory', (t) => {
  const admission = testAdmission();
  const account = admission.watches.newAccount(testClient(admission));
  const options = { ...span('k', 'l'), startRevision: 2, returnPrevious: false, account };
  const watcher = new Watcher({ revision: 2 } as WatchedStore, options, {
    ...THRESHOLDS,
    maxQueuedBytesPerWatch: 1 << 20,
  });
  const [left, joined] = [new WatchGroup(startOf(2)), new WatchGroup(startOf(2))];
  left.add(watcher);
  t.mock.method(account, 'tryReserve', () => false, { times: 1 });
  left.giveStored([eventAt(0)], false);
  assert.equal(left.size, 0);

  joined.add(watcher);
  joined.giveStored([eventAt(0)], false);
  left.giveStored([], true);
  assert.equal(watcher.queuedBytes, 0, 'half a revision was queued');
  joined.giveStored([eventAt(1)], true);
  assert.ok(watcher.queuedBytes > 0);
});
