import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateError } from '../../client/errors.ts';
import { CountedKey } from './counted-key.ts';
import { checkedRead, Violation } from './writers.ts';

/** Reads a key that was written and is now missing. @param lease the members' response about its lease */
function readGone(lease: () => Promise<never>): Promise<void> {
  const key = new CountedKey('k');
  key.next();
  key.acknowledge();
  return checkedRead({ get: async () => null, lease }, key, '7', new AbortController().signal);
}

test('a key that expired with its lease is not a lost write', async () => {
  const expired = new QuorateError('lease_not_found', 'no such lease');
  await assert.rejects(
    readGone(() => Promise.reject(expired)),
    expired,
  );
  await assert.rejects(
    readGone(async () => ({}) as never),
    Violation,
  );
});
