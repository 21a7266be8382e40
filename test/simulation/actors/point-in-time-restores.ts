/** Restores random revisions from a backup and the entries archived after it, as `quorate backup restore` does. */
import { replay } from '../../../backup/log/replay.ts';
import { loadSnapshot } from '../../../backup/snapshots/scratch-store.ts';
import { verifiedChunks } from '../../../node/data-directory/snapshot-format/verified-chunks.ts';
import { decodeProposal } from '../../../node/store/codec/codec.ts';
import { rangeOf } from '../../../node/store/commands/range-of.ts';
import { Store } from '../../../node/store/store.ts';
import { MemoryEngine } from '../../../node/store/testing/memory-engine.ts';
import type { Cluster } from '../cluster.ts';
import type { Backup } from './backup.ts';
import type { LogArchiver } from './log-archiver.ts';
import { ALL_KEYS } from './workload.ts';

const REVISIONS = 3;

/** Checks the restored states against the oracle. Restores nothing if the archive has a gap after the backup. */
export async function replayAndCheck(
  { world, observers: { oracle } }: Cluster,
  { header, bytes }: NonNullable<Backup['content']>,
  { archived }: LogArchiver,
): Promise<void> {
  const random = world.random.fork('replays');
  const following = archived.filter(({ index }) => index > header.index);
  if (following[0]?.index !== header.index + 1) return world.count('backups before a gap');
  const archive = {
    async *entriesAfter(index: number) {
      yield following.filter((entry) => entry.index > index);
    },
  };
  const newest = oracle.model.revision;
  for (let count = 0; count < REVISIONS; count++) {
    const wanted = Math.floor(random.between(header.revision, newest + 1));
    const engine = new MemoryEngine();
    await loadSnapshot(verifiedChunks(piecesOf(bytes)), engine);
    const revision = await replay(engine, archive, { revision: wanted });
    const wasSkipped = revision > wanted && following.some(({ data }) => isRaiseTo(revision, data));
    world.check(revision === wanted || wasSkipped, () => `a restore to revision ${wanted} ended at ${revision}`);
    const store = await Store.open(engine, { maxQueuedBytesPerWatch: 0 });
    oracle.returnedRange(rangeOf(ALL_KEYS), await store.reads.range(rangeOf(ALL_KEYS)), 0);
    store.close();
    world.count('restored revisions');
  }
}

async function* piecesOf(bytes: Buffer): AsyncGenerator<Buffer> {
  yield bytes;
}

/** No restore can reach the revisions that such an entry skips. */
function isRaiseTo(revision: number, data: Uint8Array): boolean {
  const command = data.length === 0 ? null : decodeProposal(data).command;
  return command?.kind === 'RaiseRevision' && command.revision === revision;
}
