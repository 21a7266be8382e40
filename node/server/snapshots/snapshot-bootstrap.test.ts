import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BootstrapRecord } from '../../data-directory/types.ts';
import type { InitialSnapshot } from '../api/types.ts';
import { SnapshotBootstrap } from './snapshot-bootstrap.ts';

const source = 'https://user:secret@backups.example/one.snapshot?signature=secret';
const given: BootstrapRecord = { clusterId: 'c', founders: [], snapshotPath: source };
const taken = { ...given, snapshotPath: 'https://backups.example/one.snapshot', snapshotSha256: 'abc' };

function start() {
  const fetched: { readonly signal: AbortSignal; readonly fetching: PromiseWithResolvers<InitialSnapshot> }[] = [];
  const did: string[] = [];
  const snapshotBootstrap = new SnapshotBootstrap({
    fetch: (_source, signal) => {
      const fetching = Promise.withResolvers<InitialSnapshot>();
      fetched.push({ signal, fetching });
      return fetching.promise;
    },
    initialize: async (record, file) => {
      did.push(`founds with ${file}`);
      return record;
    },
    show: (message) => void did.push(message),
  });
  const bring = (nth: number, sha256 = 'abc'): void =>
    fetched[nth]!.fetching.resolve({ path: '/file', sha256, release: async () => void did.push('released') });
  return { snapshotBootstrap, fetched, did, bring };
}

const reads = 'reading the initial snapshot';

test("the record is stored with the fetched snapshot's checksum and without secrets", async () => {
  const { snapshotBootstrap, did, bring } = start();
  const outcome = snapshotBootstrap.take(given, source);
  bring(0);
  assert.deepEqual(await outcome, taken);
  assert.deepEqual(did, [reads, 'founds with /file', 'released']);
});

test('a repeated request waits for the same outcome, and a different record is rejected', async () => {
  const { snapshotBootstrap, fetched, bring } = start();
  const first = snapshotBootstrap.take(given, source);
  const second = snapshotBootstrap.take({ ...given }, source);
  await assert.rejects(snapshotBootstrap.take({ ...given, clusterId: 'd' }, source), { code: 'grant_conflict' });
  bring(0);
  assert.deepEqual(await Promise.all([first, second]), [taken, taken]);
  assert.equal(fetched.length, 1);
});

test('a snapshot with the wrong checksum is rejected and released, and the request can be retried', async () => {
  const { snapshotBootstrap, did, bring } = start();
  const named = { ...given, snapshotSha256: 'abc' };
  const refused = snapshotBootstrap.take(named, source);
  bring(0, 'def');
  await assert.rejects(refused, { code: 'invalid_request', message: /has SHA-256 def on this member, not abc/ });
  assert.equal(did[1], 'released');
  assert.match(did[2]!, /^no data: could not bootstrap from the snapshot: /);
  const again = snapshotBootstrap.take(named, source);
  bring(1);
  assert.deepEqual(await again, taken);
});

test('stopping aborts the download', () => {
  const { snapshotBootstrap, fetched } = start();
  void snapshotBootstrap.take(given, source);
  assert.equal(fetched[0]!.signal.aborted, false);
  snapshotBootstrap.stop();
  assert.equal(fetched[0]!.signal.aborted, true);
});
