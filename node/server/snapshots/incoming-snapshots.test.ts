import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import type { DataDirectory } from '../../data-directory/types.ts';
import type { SnapshotOffer } from '../../transport/types.ts';
import type { Observer } from '../api/observer.ts';
import { IncomingSnapshots } from './incoming-snapshots.ts';

const CHUNK = new Uint8Array(1);

/** Each term has its own leader. `events` lists what happens to the staged snapshots. */
function setUp(written: Promise<void> = Promise.resolve()) {
  const events: string[] = [];
  let staged: object | null = null;
  const directory = {
    resumableSnapshot: () => staged,
    startSnapshot: async (id: string) => {
      const record = (event: string) => async () => {
        events.push(`${event} ${id}`);
        await written;
      };
      staged = { id, chunkCount: 0, write: record('write'), finish: record('finish'), discard: record('discard') };
      return staged;
    },
  } as unknown as DataDirectory;
  const observer = { log() {}, snapshotBytes() {}, snapshotReceived() {} } as unknown as Observer;
  const incoming = new IncomingSnapshots(directory, new ManualClock(), observer, { offerToCore: () => false });
  const offer = (term: number) =>
    incoming.offered(term, { id: `${term}`, term, header: { index: 9 } } as SnapshotOffer);
  return { events, offer };
}

test("a new leader's snapshot replaces the transfer of a former leader that froze", async () => {
  const { events, offer } = setUp();
  const former = (await offer(1))!;
  await former.chunk(CHUNK);
  assert.equal(await offer(1), null);
  const current = await offer(2);
  assert.ok(current);

  await assert.rejects(former.chunk(CHUNK), /newer leader/);
  await assert.rejects(former.complete(), /newer leader/);
  former.aborted(new Error('timed out'));
  assert.equal(await offer(2), null, 'the end of the former transfer ended the current one');
  await current.chunk(CHUNK);
  assert.deepEqual(events, ['write 1', 'discard 1', 'write 2']);
});

for (const step of ['chunk', 'complete'] as const) {
  test(`a transfer is not replaced while its ${step} uses the staging directory`, async () => {
    const written = Promise.withResolvers<void>();
    const { offer } = setUp(written.promise);
    const busy = (await offer(1))![step](CHUNK);
    assert.equal(await offer(2), null);
    written.resolve();
    await busy;
    assert.ok(await offer(2));
  });
}
