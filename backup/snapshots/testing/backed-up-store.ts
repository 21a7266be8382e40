/** A store with a few keys that stands in for a cluster, and a destination for its backups. */
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { EngineSnapshotSource } from '../../../node/data-directory/snapshot-source.ts';
import { put, StoreUnderTest } from '../../../node/store/testing/store-under-test.ts';
import { Catalog } from '../../catalog/catalog.ts';
import type { BackupRecord } from '../../catalog/record.ts';
import { DirectoryDestination } from '../../destination/directory.ts';
import { type TakeOptions, takeBackup } from '../take.ts';

export type BackedUpStore = {
  readonly subject: StoreUnderTest;
  readonly client: TakeOptions['client'];
  readonly destination: DirectoryDestination;
  readonly catalog: Catalog;
  readonly scratchDirectory: string;
  readonly take: (changed?: Partial<TakeOptions>) => Promise<BackupRecord>;
};

export async function backedUpStore(t: TestContext): Promise<BackedUpStore> {
  const root = await mkdtemp(join(tmpdir(), 'quorate-take-'));
  const scratchDirectory = join(root, 'scratch');
  await mkdir(scratchDirectory);
  t.after(() => rm(root, { recursive: true }));

  const subject = await StoreUnderTest.create();
  for (let at = 0; at < 30; at += 1) await subject.apply(put(`key/${at % 20}`, 'x'.repeat(at * 1000)));
  const { store, engine } = subject;
  const client: TakeOptions['client'] = {
    snapshot: async () => {
      await store.writeBack();
      const { revision, appliedIndex: index, appliedTerm: term, membership, clusterId } = store;
      const header = { format: 1, clusterId, index, term, membership, revision };
      return { chunks: new EngineSnapshotSource('s', header, engine.snapshot(), 50_000).chunks(0) };
    },
    keysHash: async (revision) => (await store.reads.hash(revision)).hash,
  };
  const destination = new DirectoryDestination(join(root, 'backups'));
  const catalog = new Catalog(destination, store.clusterId);
  const take: BackedUpStore['take'] = (changed) =>
    takeBackup({ client, destination, keys: [], scratchDirectory, onStep: () => undefined, ...changed });
  return { subject, client, destination, catalog, scratchDirectory, take };
}
