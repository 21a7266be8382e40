import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { ProtoWriter } from '../../etcd/proto/writer.ts';
import type { Entry } from '../snapshot-file/bolt-pages.ts';
import { boltFile } from '../snapshot-file/bolt-writer.ts';
import { type EtcdEvent, encodeEtcdEvent, encodePosition } from '../snapshot-file/etcd-events.ts';
import type { History } from './backend.ts';
import { hashHistory } from './history-hash.ts';

/** One event per revision, from 2 on. A key without a value is deleted. */
function eventsOf(writes: string): EtcdEvent[] {
  return writes.split(' ').map((write, n) => ({
    kind: write.length === 1 ? 'Delete' : 'Put',
    sub: 0,
    item: {
      key: Buffer.from(write[0]!),
      value: Buffer.from(write.slice(1)),
      createRevision: 2,
      modRevision: n + 2,
      version: 1,
      lease: 0n,
    },
  }));
}

/** Hashes a database that has applied and compacted the events like etcd. */
async function hashOf(
  t: TestContext,
  events: readonly EtcdEvent[],
  own: History,
  common: History,
): Promise<string | null> {
  const compacted = events.filter(({ item }) => item.modRevision <= own.compactedRevision);
  const kept = events.filter((event) => {
    const { key, modRevision } = event.item;
    if (modRevision > own.compactedRevision) return modRevision <= own.revision;
    const isLast = compacted.findLast(({ item }) => item.key.equals(key)) === event;
    return isLast && (event.kind === 'Put' || modRevision === own.compactedRevision);
  });
  const bucket = (name: string, entries: Entry[]) => ({
    name,
    async *entries() {
      yield entries;
    },
  });
  const directory = createTestDirectory(t);
  await writeFile(
    join(directory, 'db'),
    boltFile([
      bucket(
        'key',
        kept.map((event) => encodeEtcdEvent(new ProtoWriter(), event)),
      ),
      bucket('meta', [{ key: Buffer.from('finishedCompactRev'), value: encodePosition(own.compactedRevision, 0) }]),
    ]),
  );
  return hashHistory(join(directory, 'db'), common, t.signal);
}

const WRITES = 'a1 b1 c1 a2 b c2 b2 a d1';

test("the hash does not depend on a database's own revision and compaction", async (t) => {
  for (const compactedRevision of [0, 4, 6, 9]) {
    const common = { compactedRevision, revision: 9 };
    const expected = await hashOf(t, eventsOf(WRITES), common, common);
    for (let own = 0; own <= compactedRevision; own++)
      assert.equal(await hashOf(t, eventsOf(WRITES), { compactedRevision: own, revision: 10 }, common), expected);
  }
});

test('the hash covers the keys from before the compaction, and the history after it', async (t) => {
  const [own, common] = [
    { compactedRevision: 0, revision: 10 },
    { compactedRevision: 6, revision: 9 },
  ];
  const variants = [WRITES, WRITES.replace('c1', 'cX'), WRITES.replace('a2', 'aX'), WRITES.replace('b2', 'bX')];
  const hashes = await Promise.all(variants.map((writes) => hashOf(t, eventsOf(writes), own, common)));
  assert.equal(new Set(hashes).size, variants.length);
});

// etcd's check for duplicate keys misses a delete with --from-key.
test('the hash omits a compacted key that one transaction put and then deleted', async (t) => {
  const [kept, put] = eventsOf('a1 b1');
  const events = [kept!, put!, { ...put!, kind: 'Delete', sub: 1 } as const];
  const common = { compactedRevision: 3, revision: 3 };
  assert.equal(
    await hashOf(t, events, { compactedRevision: 0, revision: 3 }, common),
    await hashOf(t, events, common, common),
  );
});
