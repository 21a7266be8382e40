import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiReplicationChange } from '../../client/api/replication.ts';
import { decodeReplays } from '../../node/store/codec/replays-codec.ts';
import { deletionOf } from '../../node/store/keys/key-event.ts';
import type { KeyEvent, Replay } from '../../node/store/types.ts';
import { TUNING } from '../session/session.ts';
import { Warnings } from '../session/warnings.ts';
import { fakeSession } from '../testing/fake-session.ts';
import { RevisionWriter } from './revision-writer.ts';

const putAt = (modRevision: number, key: string, lease = 0n, value = Buffer.from('x')): KeyEvent => ({
  kind: 'Put',
  item: { key: Buffer.from(key), value, createRevision: modRevision, modRevision, version: 1, lease },
});

async function setUp(requestBytes = TUNING.requestBytes) {
  const replays: Replay[] = [];
  const requestSizes: number[] = [];
  const staged: string[][] = [];
  const warnings: string[] = [];
  const session = await fakeSession({
    standby: {
      replay: async (body: Buffer) => {
        const request = decodeReplays(body);
        replays.push(...request);
        requestSizes.push(request.length);
        return { revision: request.at(-1)!.revision };
      },
      changeReplication: async (change: ApiReplicationChange) =>
        change.kind === 'StageDeletes' && staged.push(change.keys.map(atob)),
    },
    context: { tuning: { ...TUNING, requestBytes }, warnings: new Warnings((text) => void warnings.push(text)) },
  });
  return {
    replays,
    requestSizes,
    staged,
    warnings,
    writer: new RevisionWriter(session, async () => new Map([[7n, 60]])),
  };
}

test('a revision that arrives in parts is sent whole, and known revisions are skipped', async () => {
  const { replays, writer } = await setUp();
  await writer.add([putAt(7, 'known'), putAt(8, 'a'), putAt(9, 'b')]);
  await writer.add([putAt(9, 'c')]);
  await writer.flush();
  assert.deepEqual(
    replays.map(({ previous, revision, events }) => [previous, revision, events.length]),
    [
      [7, 8, 1],
      [8, 9, 2],
    ],
  );
});

test('every revision carries the leases of its keys, even those that have ended', async () => {
  const { replays, writer } = await setUp();
  await writer.add([putAt(8, 'a', 7n), putAt(9, 'b', 7n), putAt(9, 'c', 8n)]);
  await writer.flush();
  const living = { id: 7n, ttlSeconds: 60 };
  assert.deepEqual(
    replays.map(({ leases }) => leases),
    [[living], [living, { id: 8n, ttlSeconds: 1 }]],
  );
});

test('the deletes of a large revision are staged in pieces, except those that follow a put of their key', async () => {
  const { replays, staged, writer } = await setUp(50);
  await writer.add([putAt(8, 'c'), ...'abcdef'.split('').map((key) => deletionOf(Buffer.from(key), 8))]);
  assert.equal(replays.length, 0);
  await writer.flush();
  assert.deepEqual(staged, [['a', 'b'], ['d', 'e'], ['f']]);
  assert.deepEqual(
    replays[0]!.events.map(({ kind, item }) => `${kind} ${item.key}`),
    ['Put c', 'Delete c'],
  );
  assert.equal(replays[0]!.session?.hasStagedDeletes, true);
});

test('a request carries at most 500 revisions, and exceeds its size only for a single revision', async () => {
  const many = await setUp();
  await many.writer.add(Array.from({ length: 501 }, (_, n) => putAt(8 + n, 'k')));
  await many.writer.flush();
  assert.deepEqual(many.requestSizes, [500, 1]);

  // With its overhead, a small put counts as 34 bytes.
  const { requestSizes, writer } = await setUp(68);
  await writer.add([
    putAt(8, 'a'),
    putAt(9, 'b'),
    putAt(10, 'c'),
    putAt(11, 'd', 0n, Buffer.alloc(100)),
    putAt(12, 'e'),
  ]);
  await writer.flush();
  assert.deepEqual(requestSizes, [2, 1, 1, 1]);
});

test('deletes that just fit into a request are not staged', async () => {
  const { replays, staged, writer } = await setUp(66);
  await writer.add(['a', 'b'].map((key) => deletionOf(Buffer.from(key), 8)));
  await writer.flush();
  assert.deepEqual([staged, replays[0]!.events.length], [[], 2]);
});

test('the user is warned once about negative lease IDs and about writes above the default limits', async () => {
  const { replays, warnings, writer } = await setUp();
  await writer.add([putAt(8, 'a', -5n), putAt(9, 'b', -6n), putAt(10, 'large', 0n, Buffer.alloc(1_900_000))]);
  await writer.add(Array.from({ length: 200 }, (_, n) => putAt(11, `k${n}`)));
  await writer.flush();
  assert.equal(replays[0]!.events[0]!.item.lease, 0n);
  assert.equal(warnings.length, 3);
  assert.match(warnings[0]!, /key "a" has lease -5.*do not expire/);
  assert.match(warnings[1]!, /revision 10 .*--max-request-size/);
  assert.match(warnings[2]!, /200 puts.*--max-txn-operations/);
});
