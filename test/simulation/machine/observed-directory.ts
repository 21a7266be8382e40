/** Wraps a member's production data directory to observe its operations. */

import type {
  DataDirectory,
  Identity,
  IncomingSnapshot,
  LogBatch,
  RaftLog,
  RecoveryRecord,
  RestoredLog,
} from '../../../node/data-directory/types.ts';
import type { Entry, HardState } from '../../../node/raft/types.ts';
import type { Engine } from '../../../node/store/engine/engine.ts';
import type { LogMirror, MirroredEntry, ReceivedState } from '../checkers/log-mirror.ts';

export type DirectoryWatcher = {
  appending(entries: readonly MirroredEntry[]): void;
  recovering(record: RecoveryRecord, tail: readonly Entry[]): void;
};

/** @param received snapshot positions by ID, kept across restarts because a transfer may be resumed */
export function observedDirectory(
  directory: DataDirectory,
  mirror: LogMirror,
  received: Map<string, ReceivedState>,
  watcher: DirectoryWatcher,
): DataDirectory {
  const snapshots = new Map<IncomingSnapshot, ReceivedState>();
  const log: RaftLog = {
    append: async (batch: LogBatch) => {
      watcher.appending(mirror.appending(batch));
      await directory.log.append(batch);
      mirror.done();
    },
    truncatePrefix: async (base) => {
      mirror.truncating(base);
      await directory.log.truncatePrefix(base);
      mirror.done();
    },
    read: (from, through) => directory.log.read(from, through),
    retainForArchiver: () => directory.log.retainForArchiver(),
    giveUpArchive: (bytes) => directory.log.giveUpArchive(bytes),
    reserveSpace: (freeBytes) => directory.log.reserveSpace(freeBytes),
    get sizeBytes() {
      return directory.log.sizeBytes;
    },
    get archiveBytes() {
      return directory.log.archiveBytes;
    },
    close: () => directory.log.close(),
  };
  return {
    get identity(): Identity {
      return directory.identity;
    },
    get restored(): RestoredLog {
      return directory.restored;
    },
    get engine(): Engine | null {
      return directory.engine;
    },
    log,
    acceptBootstrap: (record, memberId, file) => directory.acceptBootstrap(record, memberId, file),
    stageState: () => directory.stageState(),
    acceptJoin: (record) => directory.acceptJoin(record),
    acceptRecovery: (record, memberId, tail) => {
      watcher.recovering(record, tail);
      return directory.acceptRecovery(record, memberId, tail);
    },
    parking: directory.parking,
    scrubTimes: directory.scrubTimes,
    onDamage: (listener) => directory.onDamage(listener),
    markRemoved: () => directory.markRemoved(),
    startSnapshot: async (id, header) => {
      const state = { base: { index: header.index, term: header.term }, membership: header.membership };
      received.set(id, state);
      const snapshot = await directory.startSnapshot(id, header);
      snapshots.set(snapshot, state);
      return snapshot;
    },
    resumableSnapshot: () => {
      const snapshot = directory.resumableSnapshot();
      if (snapshot !== null) snapshots.set(snapshot, received.get(snapshot.id)!);
      return snapshot;
    },
    installSnapshot: async (snapshot: IncomingSnapshot, hardState: HardState) => {
      const state = snapshots.get(snapshot);
      if (state === undefined) throw new Error('a snapshot is installed that was not received');
      mirror.installing(state, hardState);
      const engine = await directory.installSnapshot(snapshot, hardState);
      mirror.done();
      return engine;
    },
    openSnapshot: (snapshot, header) => directory.openSnapshot(snapshot, header),
    openSnapshotOfFiles: (headerOf) => directory.openSnapshotOfFiles(headerOf),
    freeBytes: () => directory.freeBytes(),
    close: () => directory.close(),
  };
}
