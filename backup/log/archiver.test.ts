// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiCluster } from '../../client/api/membership.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import { QuorateError } from '../../client/errors.ts';
import { encodeLogChunk } from '../../node/data-directory/log/chunk-codec.ts';
import { type Entry, EntryKind } from '../../node/raft/types.ts';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { pack } from '../archive/archive.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import { Catalog } from '../catalog/catalog.ts';
import { compared } from '../catalog/testing/records.ts';
import { DirectoryDestination } from '../destination/directory.ts';
import type { Destination } from '../destination/types.ts';
import { PermanentError } from '../error.ts';
import { archiveLog } from './archiver.ts';

const clusterId = 'c1';
const entry = (index: number): Entry => ({ index, term: 1, kind: EntryKind.Normal, data: Buffer.from(`${index}`) });

/**
 * A fake member with the entries `first` through `last`. By default, it ends its stream after each response.
 * It can be unavailable.
 */
type Member = { first: number; last: number; isUnavailable?: true; staysConnected?: true };

async function start(t: TestContext, members: Readonly<Record<string, Member>>) {
  const directory = createTestDirectory(t);
  const destination = new DirectoryDestination(directory);
  const keys = [Buffer.alloc(32, 7)];
  const catalog = new Catalog(destination, clusterId, keys);
  const archive = new ArchivedLog(catalog);
  const ending = new AbortController();
  const messages: string[] = [];
  const problems: (string | null)[] = [];
  const asked: string[] = [];
  /** The reported starts of point-in-time recovery. */
  const recoverableSince = new Set<string | null>();
  /** A hook that runs before each store call. */
  const store = { problem: async (_call: 'list' | 'create'): Promise<void> => {} };
  const hooks = { beforeConnect: async (): Promise<void> => {} };
  const unhealthy: Destination = {
    list: async (name) => {
      await store.problem('list');
      return destination.list(name);
    },
    create: async (name, content) => {
      await store.problem('create');
      return destination.create(name, content);
    },
    read: (name) => destination.read(name),
    remove: (name) => destination.remove(name),
  };
  let openStreams = 0;
  const takeBackup = t.mock.fn(async () => {
    const index = Math.max(...Object.values(members).map(({ last }) => last));
    const record = compared({ cluster_id: clusterId, revision: index, index });
    await catalog.add(record);
    return record;
  });
  const client = {
    endpoints: Object.keys(members),
    cluster: async () => ({ cluster_id: clusterId }) as ApiCluster,
    at: (endpoint: string) => ({
      status: async () => ({ applied: members[endpoint]!.last }) as ApiStatus,
      log: async (from: number, { timeoutMs = Number.POSITIVE_INFINITY } = {}) => {
        await hooks.beforeConnect();
        asked.push(`${endpoint} from ${from}`);
        const { first, last, isUnavailable, staysConnected } = members[endpoint]!;
        if (isUnavailable) {
          assert.ok(timeoutMs <= 5000, 'the others would cut their log meanwhile');
          throw new QuorateError('unreachable', 'connection refused');
        }
        if (from < first) throw new QuorateError('entries_gone', 'gone');
        const entries = Array.from({ length: Math.max(0, last - from + 1) }, (_, at) => entry(from + at));
        return {
          clusterId,
          chunks: (async function* () {
            openStreams++;
            try {
              yield encodeLogChunk(entries, 1);
              while (staysConnected && !ending.signal.aborted) yield await sleep(10, encodeLogChunk([], 1));
            } finally {
              openStreams--;
            }
          })(),
        };
      },
    }),
  };
  /** Archives until the condition holds. */
  const followUntil = async (holds: () => Promise<boolean>): Promise<void> => {
    const following = archiveLog({
      client,
      destination: unhealthy,
      readKeys: async () => [...keys],
      takeBackup,
      onMessage: (line) => void messages.push(line),
      onProblem: (_task, problem) => {
        if (problem !== problems.at(-1)) problems.push(problem);
      },
      onTimeline: ({ every_revision_since }) => void recoverableSince.add(every_revision_since),
      signal: ending.signal,
    });
    await Promise.race([following, spinUntil(holds)]);
    ending.abort();
    await following;
    assert.equal(openStreams, 0);
  };
  return {
    keys,
    catalog,
    archive,
    asked,
    messages,
    problems,
    recoverableSince,
    store,
    hooks,
    takeBackup,
    followUntil,
    openStreams: () => openStreams,
  };
}

async function indexesAfter(archive: ArchivedLog, index: number): Promise<number[]> {
  const indexes: number[] = [];
  for await (const entries of archive.entriesAfter(index)) indexes.push(...entries.map((one) => one.index));
  return indexes;
}

test('starts with a base backup, and resumes from any member that has the next entry', async (t) => {
  const members = { a: { first: 8, last: 10 }, b: { first: 2, last: 5 } };
  const { archive, catalog, asked, followUntil } = await start(t, members);
  await catalog.add(compared({ cluster_id: clusterId, index: 3 }));
  await archive.add([entry(4), entry(5)]);
  members.b.last = 9;
  await followUntil(async () => (await archive.lastAfter(3)) === 10);
  assert.deepEqual(asked.slice(0, 4), ['a from 6', 'b from 6', 'b from 5', 'a from 10']);
  assert.deepEqual(await indexesAfter(archive, 3), [4, 5, 6, 7, 8, 9, 10]);
  assert.equal((await catalog.records()).length, 1);
});

test('tries an unavailable member once, with a short timeout', async (t) => {
  const members = { a: { first: 1, last: 0, isUnavailable: true }, b: { first: 8, last: 10 } } as const;
  const { archive, catalog, asked, followUntil } = await start(t, members);
  await catalog.add(compared({ cluster_id: clusterId, index: 7 }));
  await followUntil(async () => (await archive.last()) === 10);
  assert.deepEqual(asked.slice(0, 3), ['a from 1', 'b from 1', 'b from 8']);
});

test('reports an unreachable cluster only once', async (t) => {
  const { asked, messages, followUntil } = await start(t, { a: { first: 1, last: 0, isUnavailable: true } });
  await followUntil(async () => asked.length === 3);
  assert.equal(messages.length, 1);
  assert.match(messages[0]!, /^log archiving has been failing since \S+Z: connection refused; retrying$/);
});

test('skips to the current entries and takes a base backup if no member has the next entry', async (t) => {
  const members = { a: { first: 8, last: 10 }, b: { first: 7, last: 10 } };
  const { archive, catalog, messages, followUntil } = await start(t, members);
  await catalog.add(compared({ cluster_id: clusterId, revision: 3, index: 3 }));
  await followUntil(async () => {
    if ((await catalog.records()).length === 2) members.a.last = 12;
    return (await archive.lastAfter(10)) === 12;
  });
  assert.match(messages[1]!, /^taking a base backup, because no backup covers the writes after entry 3$/);
  assert.deepEqual(await indexesAfter(archive, 3), []);
  assert.deepEqual(await indexesAfter(archive, 10), [11, 12]);
});

test("a lagging member's base backup does not count as the start of point-in-time recovery", async (t) => {
  const { archive, recoverableSince, takeBackup, followUntil } = await start(t, { a: { first: 8, last: 12 } });
  await archive.add([entry(8), entry(9), entry(10)]);
  const [lagging, covering] = ['2026-12-23T10:00:00.000Z', '2026-12-23T11:00:00.000Z'];
  takeBackup.mock.mockImplementationOnce(async () => compared({ index: 6, taken_at: lagging }), 0);
  takeBackup.mock.mockImplementationOnce(async () => compared({ index: 7, taken_at: covering }), 1);
  await followUntil(async () => recoverableSince.size > 1);
  assert.deepEqual([...recoverableSince], [null, covering]);
});

test('any base backup after the gap is enough', async (t) => {
  const { archive, catalog, messages, takeBackup, followUntil } = await start(t, { a: { first: 8, last: 12 } });
  await catalog.add(compared({ cluster_id: clusterId, revision: 3, index: 3 }));
  await archive.add([entry(8), entry(9), entry(10)]);
  takeBackup.mock.mockImplementationOnce(async () => compared({ cluster_id: clusterId, revision: 8, index: 8 }));
  await followUntil(async () => messages.some((line) => line.endsWith(' is complete')));
  assert.match(messages[1]!, /^taking a base backup, because no backup covers the writes after entry 3$/);
  assert.equal(takeBackup.mock.callCount(), 1);
});

test('a store failure at any step only delays archiving', async (t) => {
  const { archive, catalog, messages, problems, store, asked, takeBackup, followUntil } = await start(t, {
    a: { first: 1, last: 3 },
  });
  await catalog.add(compared({ cluster_id: clusterId, index: 1 }));
  const failures = ['list', 'create'];
  store.problem = async (call) => {
    if (call !== failures[0]) return;
    failures.shift();
    throw new Error(`cannot ${call}: connection refused`);
  };
  await followUntil(async () => (await archive.last()) === 3 && asked.length === 3);
  assert.deepEqual(await indexesAfter(archive, 0), [1, 2, 3]);
  // Received entries were not requested again. Under load they would already be truncated.
  // The last request only compares the end of the archive with the member's log.
  assert.deepEqual(asked, ['a from 1', 'a from 4', 'a from 3']);
  const since = /since \S+Z/.exec(messages[0]!)![0];
  const failing = `log archiving has been failing ${since}: cannot`;
  assert.deepEqual(messages.slice(0, 4), [
    `${failing} list: connection refused; retrying`,
    `archiving the log of cluster ${clusterId} after entry 0`,
    `${failing} create: connection refused; retrying`,
    'log archiving has resumed',
  ]);
  assert.deepEqual(problems, [`${failing} list: connection refused`, `${failing} create: connection refused`, null]);
  assert.equal(takeBackup.mock.callCount(), 0);
});

test('retries a failed base backup', async (t) => {
  const { catalog, messages, followUntil, takeBackup } = await start(t, { a: { first: 8, last: 10 } });
  takeBackup.mock.mockImplementationOnce(() => Promise.reject(new Error('the disk is full')));
  await followUntil(async () => (await catalog.records()).length === 1);
  assert.equal(takeBackup.mock.callCount(), 2);
  assert.ok(
    messages.some((line) => /^base backups have been failing since \S+Z: the disk is full; retrying$/.test(line)),
  );
});

test('a permanent error ends archiving and closes all log streams', async (t) => {
  const ofBackup = await start(t, { a: { first: 8, last: 10 } });
  ofBackup.takeBackup.mock.mockImplementation(() => Promise.reject(new PermanentError('the key is missing')));
  await assert.rejects(
    ofBackup.followUntil(() => new Promise(() => {})),
    /the key is missing/,
  );
  assert.equal(ofBackup.openStreams(), 0);
  const ofLog = await start(t, { a: { first: 1, last: 10 } });
  ofLog.store.problem = async (call) => {
    if (call === 'create') throw new PermanentError('the region is missing');
  };
  await assert.rejects(
    ofLog.followUntil(() => new Promise(() => {})),
    /the region is missing/,
  );
  assert.equal(ofLog.openStreams(), 0);
});

test('the base backup of a standby is retried until its copy is complete', async (t) => {
  const { catalog, takeBackup, followUntil } = await start(t, { a: { first: 5, last: 9 } });
  takeBackup.mock.mockImplementationOnce(() => Promise.reject(new QuorateError('follower', 'no complete copy')));
  await followUntil(async () => (await catalog.records()).length > 0);
  assert.equal(takeBackup.mock.callCount(), 2);
});

test("a member's internal error only delays archiving", async (t) => {
  const { takeBackup, messages, followUntil } = await start(t, { a: { first: 1, last: 3 } });
  takeBackup.mock.mockImplementationOnce(() => Promise.reject(new QuorateError('internal', 'too many open files')));
  await followUntil(async () => messages.some((line) => line.endsWith('is complete')));
  assert.equal(takeBackup.mock.callCount(), 2);
});

test('a base backup that completes while the archiver reconnects is not taken again', async (t) => {
  const { catalog, takeBackup, hooks, messages, followUntil } = await start(t, { a: { first: 1, last: 3 } });
  const reconnecting = Promise.withResolvers<void>();
  takeBackup.mock.mockImplementationOnce(async () => {
    await reconnecting.promise;
    const record = compared({ cluster_id: clusterId, revision: 3, index: 3 });
    await catalog.add(record);
    return record;
  });
  hooks.beforeConnect = async () => {
    if (takeBackup.mock.callCount() === 0) return;
    reconnecting.resolve();
    await spinUntil(() => messages.some((line) => line.endsWith('is complete')));
  };
  await followUntil(async () => messages.filter((line) => line.startsWith('archiving the log')).length > 1);
  assert.equal(takeBackup.mock.callCount(), 1);
});

for (const [change, backupCount] of [
  ['replaces', 1],
  ['adds', 0],
] as const) {
  test(`takes ${backupCount} base backups when the user ${change} a key during a session`, async (t) => {
    const members = { a: { first: 1, last: 4, staysConnected: true } } as const;
    const { keys, catalog, hooks, messages, recoverableSince, takeBackup, followUntil } = await start(t, members);
    const base = compared({ cluster_id: clusterId, revision: 3, index: 3, taken_at: '2026-01-01T00:00:00.000Z' });
    await catalog.destination.create(catalog.snapshotName(base.id), pack(Readable.from([Buffer.from('state')]), keys));
    await catalog.add(base);
    const changed = [Buffer.alloc(32, 8), ...(change === 'adds' ? keys : [])];
    hooks.beforeConnect = async () => void keys.splice(0, keys.length, ...changed);
    await followUntil(
      async () =>
        recoverableSince.size === 1 + 2 * backupCount && messages.some((text) => text.endsWith('after entry 4')),
    );
    assert.equal(takeBackup.mock.callCount(), backupCount);
    assert.equal(messages.filter((text) => /lacks key [0-9a-f]{16}/.test(text)).length, backupCount);
  });
}
