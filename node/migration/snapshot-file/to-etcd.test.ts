// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { rowsOfSnapshotFile } from '../../data-directory/state-rows.ts';
import { systemDisk } from '../../data-directory/system-disk.ts';
import { REVISION_GAP } from '../../formats/revision-clock.ts';
import type { AuthChange } from '../../store/commands/auth-state.ts';
import { restoredRows } from '../../store/engine/initial-state.ts';
import { Store } from '../../store/store.ts';
import { keyCommands } from '../../store/testing/arbitraries.ts';
import { MemoryEngine } from '../../store/testing/memory-engine.ts';
import { INITIAL_MEMBERS, put, range, STORE_OPTIONS, StoreUnderTest } from '../../store/testing/store-under-test.ts';
import type { KeyValue } from '../../store/types.ts';
import { decodeNumber } from './etcd-number.ts';
import { withEtcdSnapshot } from './etcd-snapshot.ts';
import { convertEtcdSnapshot } from './from-etcd.ts';
import { etcdSnapshotOf } from './to-etcd.ts';

/** Exports a store to an etcd snapshot and imports it again. */
async function roundTrip(engine: MemoryEngine, directory: string): Promise<Store> {
  const [file, own] = [join(directory, 'etcd'), join(directory, 'own')];
  await writeFile(file, etcdSnapshotOf(engine));
  await rm(own, { force: true });
  await convertEtcdSnapshot(file, own, { keepsRevisions: true, scratchDirectory: join(directory, 'scratch') });
  const restored = new MemoryEngine();
  for await (const rows of rowsOfSnapshotFile(systemDisk, own)) {
    await restored.write(rows.map((row) => ({ kind: 'Put', ...row })));
  }
  await restored.write(await restoredRows(restored, { clusterId: 'c2', membership: INITIAL_MEMBERS }));
  return Store.open(restored, STORE_OPTIONS);
}

test('a round trip through an etcd snapshot preserves every revision', async (t) => {
  const directory = createTestDirectory(t);
  await fc.assert(
    fc.property(fc.array(keyCommands, { maxLength: 200, size: 'max' }), async (commands) => {
      const subject = await StoreUnderTest.create();
      await subject.applyAll(commands, { user: 'ann' });
      await subject.store.settle();
      await subject.store.writeBack();
      const { store } = subject;
      const moved = await roundTrip(subject.engine, directory);
      assert.deepEqual([moved.revision, moved.compactedRevision], [store.revision, store.compactedRevision]);
      const read = async (from: Store, revision: number): Promise<readonly KeyValue[]> =>
        (await from.reads.range(range('\0', '\0', { revision }))).items;
      for (let revision = Math.max(1, store.compactedRevision); revision <= store.revision; revision += 1) {
        assert.deepEqual(await read(moved, revision), await read(store, revision));
      }
      // etcd does not store the author of a change.
      const { changes } = await moved.reads.history(Buffer.from('a'), { from: null, limit: 100, maxBytes: 1 << 20 });
      assert.ok(changes.every(({ user }) => user === null));
      for (const id of [1n, 2n, 3n]) {
        assert.deepEqual(moved.lease(id)?.ttlSeconds, store.lease(id)?.ttlSeconds);
        if (store.lease(id) !== undefined)
          assert.deepEqual(await moved.reads.leaseKeys(id), await store.reads.leaseKeys(id));
      }
    }),
    { numRuns: 20 },
  );
});

test('a round trip preserves users, roles and permissions, including users without a password', async (t) => {
  const directory = createTestDirectory(t);
  const subject = await StoreUnderTest.create();
  const ofRange = { right: 'ReadWrite', key: 'AGE=', rangeEnd: 'AA==' } as const;
  const ofKey = { right: 'Read', key: 'YQ==', rangeEnd: null } as const;
  const changes: readonly AuthChange[] = [
    { kind: 'AddRole', name: 'all' },
    { kind: 'GrantPermission', name: 'all', permission: ofRange },
    { kind: 'GrantPermission', name: 'all', permission: ofKey },
    { kind: 'AddUser', name: 'by-certificate', passwordHash: null },
    { kind: 'AddUser', name: 'of-0.1.0', passwordHash: 'scrypt$16384$8$1$c2FsdA==$aGFzaA==' },
    { kind: 'AddUser', name: 'root', passwordHash: 'scrypt$16384$8$1$c2FsdA==$aGFzaA==$$2a$10$rest' },
    { kind: 'GrantRole', name: 'by-certificate', role: 'all' },
    { kind: 'GrantRole', name: 'root', role: 'root' },
    { kind: 'Enable', tokenKey: 'a2V5' },
  ];
  await subject.applyAll(changes.map((change) => ({ kind: 'ChangeAuth', change })));
  await subject.store.writeBack();
  const { isEnabled, revision, users, roles } = (await roundTrip(subject.engine, directory)).auth;
  assert.deepEqual([isEnabled, revision], [true, subject.store.auth.revision]);
  assert.deepEqual(roles, [{ name: 'all', permissions: [ofRange, ofKey] }]);
  assert.deepEqual(
    users.map(({ name, passwordHash, roles: held }) => [name, passwordHash, ...held]),
    [
      ['by-certificate', null, 'all'],
      ['of-0.1.0', 'scrypt$16384$8$1$c2FsdA==$aGFzaA=='],
      ['root', '$2a$10$rest', 'root'],
    ],
  );
});

test('a bumped revision is exported as a final event without a key', async (t) => {
  const directory = createTestDirectory(t);
  const subject = await StoreUnderTest.create();
  await subject.apply(put('a', '1'));
  await subject.store.writeBack();
  await subject.engine.write(await restoredRows(subject.engine, { clusterId: 'c2', membership: INITIAL_MEMBERS }));
  const back = await roundTrip(subject.engine, directory);
  const revisions = await withEtcdSnapshot(join(directory, 'etcd'), async ({ buckets }) => {
    const found: number[] = [];
    for await (const page of buckets.bucket('key')) found.push(...page.map(({ key }) => decodeNumber(key)));
    return found;
  });
  assert.deepEqual([revisions, back.revision], [[2, 2 + REVISION_GAP], 2 + REVISION_GAP]);
  assert.equal((await back.reads.range(range('\0', '\0'))).count, 1);
});

test('a round trip preserves a file with many pages, including overflow pages', async (t) => {
  const directory = createTestDirectory(t);
  const subject = await StoreUnderTest.create();
  const value = Buffer.alloc(5000, 'v');
  const flags = { lease: 0n, returnPrevious: false };
  await subject.applyAll(
    Array.from({ length: 5000 }, (_, n) => {
      const bytes = n % 100 === 0 ? value : value.subarray(0, n % 50);
      return { kind: 'Put', key: Buffer.from(`key-${n}`), value: bytes, ...flags } as const;
    }),
  );
  await subject.store.writeBack();
  const moved = await roundTrip(subject.engine, directory);
  assert.equal((await moved.reads.hash(0)).hash, (await subject.store.reads.hash(0)).hash);
});
