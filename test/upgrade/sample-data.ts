/** Sample user data that is written to members of a release, and verified after the upgrade. */
import assert from 'node:assert/strict';
import { type Client, CompactedError, compare, operation } from '../../client/index.ts';

const PREFIX = 'kept/';
/** The largest lease ID. It would change if it passed through a JavaScript number. */
const LARGEST_LEASE = '9223372036854775807';
const LEASES = [
  { id: LARGEST_LEASE, ttlSeconds: 3600 },
  { id: '7', ttlSeconds: 600 },
] as const;
const REPEATED = [`${PREFIX}once`, 'once', { idempotencyKey: 'an upgrade lies between the two' }] as const;
const NOT_TEXT = Uint8Array.of(0, 255, 128, 10);

export type KeptData = {
  readonly compacted: number;
  readonly last: number;
  /** All keys at each readable revision. */
  readonly states: ReadonlyMap<number, unknown>;
  /** The watch events since the compaction. */
  readonly changes: unknown;
  readonly repeatedAt: number;
  readonly grantedAtMs: number;
};

export async function writeData(client: Client): Promise<KeptData> {
  const grantedAtMs = Date.now();
  for (const { id, ttlSeconds } of LEASES) await client.grantLease(ttlSeconds, { id });
  for (let n = 0; n < 5; n++) await client.put(`${PREFIX}overwritten`, `before the compaction ${n}`);
  await client.put(`${PREFIX}deleted`, 'x');
  const { revision: compacted } = await client.delete(`${PREFIX}deleted`);

  await client.put(`${PREFIX}overwritten`, 'after the compaction');
  await client.put(`${PREFIX}deleted`, 'here again');
  await client.put(`${PREFIX}empty`, '');
  await client.put(`${PREFIX}large`, 'x'.repeat(200_000));
  await client.put(Uint8Array.of(...new TextEncoder().encode(PREFIX), ...NOT_TEXT), NOT_TEXT);
  for (const { id } of LEASES) await client.put(`${PREFIX}lease/${id}`, 'ends with it', { lease: id });
  await client.txn({
    if: [compare.absent(`${PREFIX}txn/1`)],
    then: [operation.put(`${PREFIX}txn/1`, 'one'), operation.put(`${PREFIX}txn/2`, 'two')],
  });
  const { revision: repeatedAt } = await client.put(...REPEATED);
  await client.deletePrefix(`${PREFIX}txn/`);
  const { revision: last } = await client.put(`${PREFIX}overwritten`, 'last');
  await client.compact(compacted);

  const revisions = Array.from({ length: last - compacted + 1 }, (_, index) => compacted + index);
  const states = new Map<number, unknown>();
  for (const revision of revisions) states.set(revision, await stateAt(client, revision));
  return {
    compacted,
    last,
    states,
    changes: await changesBetween(client, compacted + 1, last),
    repeatedAt,
    grantedAtMs,
  };
}

/** Checks the data and its history. It changes nothing and renews no lease, so it can be called repeatedly. */
export async function assertHasData(client: Client, kept: KeptData): Promise<void> {
  await assertHasNewestData(client, kept);
  for (const [revision, state] of kept.states) assert.deepEqual(await stateAt(client, revision), state);
  assert.deepEqual(await changesBetween(client, kept.compacted + 1, kept.last), kept.changes);
  await assert.rejects(client.get(`${PREFIX}overwritten`, { revision: kept.compacted - 1 }), CompactedError);
}

/** Checks only the latest data, because a restored backup has no history. */
export async function assertHasNewestData(client: Client, kept: KeptData): Promise<void> {
  await assertHasKeys(client, kept);
  const passedSeconds = Math.ceil((Date.now() - kept.grantedAtMs) / 1000);
  for (const { id, ttlSeconds } of LEASES) {
    const lease = await client.lease(id, { keys: true });
    assert.deepEqual([lease.ttl_seconds, lease.keys], [ttlSeconds, [`${PREFIX}lease/${id}`]]);
    const left = lease.remaining_seconds;
    // A new leader resets a lease to its last checkpoint, so the lease may last longer but never shorter.
    assert.ok(left <= ttlSeconds && left >= ttlSeconds - passedSeconds - 1, `${left} of ${ttlSeconds} s are left`);
  }
  const repeated = await client.put(...REPEATED);
  assert.equal(repeated.revision, kept.repeatedAt, 'a repeated request gets the answer of the first');
  await assert.rejects(client.put(REPEATED[0], 'another', REPEATED[2]), { code: 'idempotency_key_reused' });
}

/** Checks only the latest keys, because a standby does not copy the results of idempotent requests. */
export async function assertHasKeys(client: Client, kept: KeptData): Promise<void> {
  assert.deepEqual(await stateAt(client), kept.states.get(kept.last));
}

async function stateAt(client: Client, revision?: number): Promise<unknown> {
  const items = [];
  for await (const item of client.range({ prefix: PREFIX, revision })) items.push(item.toJSON());
  return items;
}

async function changesBetween(client: Client, startRevision: number, last: number): Promise<unknown> {
  const changes = [];
  for await (const { revision, events } of client.watch({ prefix: PREFIX, startRevision, prev: true })) {
    for (const { type, item, previous } of events) changes.push([revision, type, item.toJSON(), previous?.toJSON()]);
    if (revision >= last) break;
  }
  return changes;
}
