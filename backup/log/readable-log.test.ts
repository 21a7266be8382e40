import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ArchivedLog } from '../catalog/archived-log.ts';
import { ObjectOffline, StoreUnavailable } from '../destination/types.ts';
import { BackupError, ObjectCorrupt, PermanentError } from '../error.ts';
import { ReadableLog } from './readable-log.ts';

/** A log whose second object fails. */
function failingWith(error: Error): ReadableLog {
  async function* entriesAfter() {
    yield [];
    throw error;
  }
  return new ReadableLog({ entriesAfter } as unknown as ArchivedLog);
}

test('the log ends before a damaged or offline object', async () => {
  for (const error of [new ObjectCorrupt('wrong checksum'), new ObjectOffline('object')]) {
    const log = failingWith(error);
    assert.equal((await Array.fromAsync(log.entriesAfter(1))).length, 1);
    assert.equal(log.problem, error.message);
  }
});

test('an outage, a missing key or a bug is not taken for the end of the log', async () => {
  const causes = [new StoreUnavailable('the store is down'), new PermanentError('no key')];
  const wrapped = causes.map((cause) => new BackupError('cannot read the object', { cause }));
  for (const error of [...causes, ...wrapped, new TypeError('a bug')])
    await assert.rejects(Array.fromAsync(failingWith(error).entriesAfter(1)), error);
});
