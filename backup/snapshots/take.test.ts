import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknownLineage } from '../../node/store/cluster/index.ts';
import { LINEAGE_ROW } from '../../node/store/engine/index.ts';
import { put } from '../../node/store/testing/store-under-test.ts';
import { lineageOf } from '../catalog/record.ts';
import type { TakeOptions } from './take.ts';
import { backedUpStore } from './testing/backed-up-store.ts';

test('a backup contains exactly the revision in its name, despite concurrent writes', async (t) => {
  const { subject, client, catalog, take } = await backedUpStore(t);
  const { revision } = subject.store;
  const record = await take({
    client: {
      snapshot: async () => {
        const snapshot = await client.snapshot();
        await subject.apply(put('key/1', 'later'));
        return snapshot;
      },
      keysHash: client.keysHash,
    },
  });
  assert.equal(record.revision, revision);
  assert.equal(record.id.split('-')[0], String(revision));
  assert.equal(record.proof.kind, 'compared');
  assert.deepEqual(await catalog.records(), [record]);
});

test('discards a backup that differs from the quorum', async (t) => {
  const { client, destination, take } = await backedUpStore(t);
  const keysHash = async (): Promise<string> => 'f'.repeat(64);
  await assert.rejects(take({ client: { ...client, keysHash } }), /its keys differ from those of a quorum/);
  assert.deepEqual(await destination.list('c1/snapshots'), []);
});

test('records why a backup could not be compared', async (t) => {
  const { client, take } = await backedUpStore(t);
  const keysHash = (): Promise<string> => Promise.reject(new Error('revision 3 was compacted'));
  const { proof } = await take({ client: { ...client, keysHash } });
  assert.deepEqual(proof, { kind: 'read back', reason: 'revision 3 was compacted' });
});

test('a corrupt record does not block later backups', async (t) => {
  const { destination, take } = await backedUpStore(t);
  await destination.create('c1/snapshots/bad.json', (async function* () {})());
  assert.equal((await take()).proof.kind, 'compared');
});

test('an interrupted snapshot leaves nothing behind', async (t) => {
  const { client, destination, take } = await backedUpStore(t);
  const firstThree = async function* (): AsyncGenerator<Uint8Array, void> {
    let count = 0;
    for await (const chunk of (await client.snapshot()).chunks) {
      if (++count === 4) throw new Error('the connection is lost');
      yield chunk;
    }
  };
  const breaking = { ...client, snapshot: async () => ({ chunks: firstThree() }) };
  await assert.rejects(take({ client: breaking }), /the connection is lost/);
  assert.deepEqual(await destination.list('c1'), []);
});

test('discards a snapshot that is corrupt when read back', async (t) => {
  const { destination, take } = await backedUpStore(t);
  const changing: TakeOptions['destination'] = {
    list: (directory) => destination.list(directory),
    create: (name, content) => destination.create(name, content),
    remove: (name) => destination.remove(name),
    async *read(name) {
      for await (const piece of destination.read(name)) {
        const changed = Buffer.from(piece);
        changed[changed.length >> 1]! ^= 1;
        yield changed;
      }
    },
  };
  await assert.rejects(take({ destination: changing }), /cannot read \S+\.snapshot: /);
  assert.deepEqual(await destination.list('c1/snapshots'), []);
});

test('a failed backup cancels its work on the members', async (t) => {
  const { client, destination, take } = await backedUpStore(t);
  const signals: (AbortSignal | undefined)[] = [];
  const watched: TakeOptions['client'] = {
    snapshot: (options) => {
      signals.push(options?.signal);
      return client.snapshot();
    },
    keysHash: (_revision, options) => {
      signals.push(options?.signal);
      return new Promise(() => undefined);
    },
  };
  const failing: TakeOptions['destination'] = {
    list: (directory) => destination.list(directory),
    create: () => Promise.reject(new Error('the bucket is full')),
    read: (name) => destination.read(name),
    remove: (name) => destination.remove(name),
  };
  await assert.rejects(take({ client: watched, destination: failing }), /the bucket is full/);
  assert.deepEqual(
    signals.map((signal) => signal?.aborted),
    [true, true],
  );
});

test('a snapshot without a lineage gets an unknown one', async (t) => {
  const { subject, take } = await backedUpStore(t);
  await subject.store.writeBack();
  await subject.engine.write([{ kind: 'Delete', key: LINEAGE_ROW }]);
  const record = await take();
  assert.deepEqual(lineageOf(record), unknownLineage(record.index));
});
