/**
 * A member's data directory:
 *
 *   identity        the member's identity, its grant, and the name of the current state (directory-record.ts)
 *   log/            the Raft log (log/)
 *   state-N/        the applied state; directories other than the current one are being built, sent or removed
 *   parked          if present, why the member must not participate (local-record.ts)
 *   client-urls     the peers' client URLs (server/peers/seen-client-urls.ts)
 *   scrubbed        when the last scrub finished
 *
 * The grant is the bootstrap, join or recovery record that the member has accepted. See crash-recovery.ts for how
 * startup recovers from a crash.
 */

import { dirname, join } from 'node:path';
import { Mutex } from '../../platform/runtime/mutex.ts';
import type { Entry, HardState } from '../raft/types.ts';
import { DamagedRecord } from '../store/commands/index.ts';
import type { Engine, EngineReader, EngineSnapshot } from '../store/engine/index.ts';
import { allRows } from './all-rows.ts';
import { checkApplied, planStart } from './crash-recovery.ts';
import { reportingDamage } from './damage-reporting.ts';
import {
  DIRECTORY_FORMAT,
  type DirectoryRecord,
  RECORD_NAME,
  readDirectoryRecord,
  writeDirectoryRecord,
} from './directory-record.ts';
import type { Disk } from './disk.ts';
import { DataDamaged, NewerFormat, SnapshotDamaged } from './errors.ts';
import { clusterIdOf, grantBootstrap, grantJoin, grantRecovery } from './grants.ts';
import { type ArrivingState, receiveRows, StagedSnapshot, type StateDescription } from './incoming-snapshot.ts';
import { localRecord } from './local-record.ts';
import { type OpenedLog, openLog } from './log/open-log.ts';
import type { LogOptions, StorageLog } from './log/segment-file.ts';
import type { SegmentLog } from './log/segment-log.ts';
import { type FilesPlace, hasSpaceToPinFiles, keepFiles, receiveFiles } from './snapshot-of-files.ts';
import { EngineSnapshotSource } from './snapshot-source.ts';
import { type EngineOpener, type StagedState, StateDirectories, stateDirectoriesAmong } from './state-directories.ts';
import { type RowPages, rowsOfSnapshotFile } from './state-rows.ts';
import type {
  BootstrapRecord,
  DataDirectory,
  EngineFiles,
  Identity,
  IncomingSnapshot,
  JoinRecord,
  LogPosition,
  RaftLog,
  RecoveryRecord,
  RestoredLog,
  SnapshotHeader,
  SnapshotSource,
  SnapshotToSend,
} from './types.ts';

/**
 * The source of a cluster's initial state. A bootstrap starts empty or from a backup; a quorum recovery starts from the
 * surviving member's rows (its RocksDB key-value pairs).
 */
export type StateOrigin =
  | { readonly kind: 'Bootstrap'; readonly record: BootstrapRecord; readonly memberId: number }
  | {
      readonly kind: 'Recovery';
      readonly record: RecoveryRecord;
      readonly memberId: number;
      /** Log entries that the survivor has not applied yet. They are applied before the recovery. */
      readonly tail: readonly Entry[];
    };

export type DataDirectoryOptions = EngineOpener & {
  readonly disk: Disk;
  readonly directory: string;
  /** If absent, snapshots are always sent as rows. */
  readonly engineFiles?: EngineFiles;
  /** Whether to send snapshots as rows even with `engineFiles`. The member can still receive snapshots as files. */
  readonly sendsRowsOnly?: boolean;
  /** Turns the engine's rows (none for a new cluster) into the cluster's initial state. */
  readonly initializeState: (engine: Engine, origin: StateOrigin) => Promise<void>;
  /** Reads the state's position and membership from its rows. Throws if they are missing. */
  readonly describeState: (reader: EngineReader) => Promise<StateDescription>;
  /** Generates 32 random hexadecimal digits. */
  readonly drawIncarnation: () => string;
  readonly maxLogSegmentBytes?: number;
  /** Maximum size of the truncated log segments that are retained for log archiving; null for the default. */
  readonly maxLogArchiveBytes: number | null;
  readonly log?: StorageLog | undefined;
};

const DEFAULT_SEGMENT_BYTES = 16 * 1024 * 1024;

/**
 * Opens the data directory, creating it if needed. The caller must hold its lock (directory-lock.ts).
 *
 * @throws DataDamaged
 * @throws NewerFormat
 */
export async function openDataDirectory(options: DataDirectoryOptions): Promise<DataDirectory> {
  const { disk, directory } = options;
  await disk.makeDirectory(directory);
  const record = await readDirectoryRecord(disk, directory);
  const names = await disk.list(directory);
  const found = { stateDirectories: stateDirectoriesAmong(names), hasLog: names.includes(LOG_DIRECTORY) };
  if (record === null) {
    const plan = planStart({ record, ...found, base: NOWHERE });
    if (plan.kind === 'Refuse') throw new DataDamaged(join(directory, RECORD_NAME), 0, plan.what);
    await syncParents(disk, directory);
    return openRecorded(options, await createRecord(options), found);
  }
  try {
    // A process that died before its fsync may have left this record only in the page cache. A later power loss would
    // bring back the previous record. That record could make startup discard a log with acknowledged entries.
    await disk.syncDirectory(directory);
    return await openRecorded(options, record, found);
  } catch (error) {
    if (error instanceof DataDamaged || error instanceof NewerFormat) error.identity = record.identity;
    throw error;
  }
}

async function openRecorded(
  options: DataDirectoryOptions,
  record: DirectoryRecord,
  found: { readonly stateDirectories: readonly string[]; readonly hasLog: boolean },
): Promise<DataDirectory> {
  const { directory } = options;
  const opened = await openLog(logOptionsOf(options, record));
  const open = new OpenDataDirectory(options, record, opened, found.stateDirectories);
  try {
    const plan = planStart({ record, ...found, base: opened.restored.base });
    if (plan.kind === 'Refuse') throw new DataDamaged(join(directory, RECORD_NAME), 0, plan.what);
    if (plan.kind !== 'Initialize') await open.start(plan.kind === 'RestartLog', plan.remove);
    return open;
  } catch (error) {
    await open.close();
    throw error;
  }
}

/** Opens only the log of a data directory. @throws DataDamaged */
export function logOptionsOf(
  options: Pick<DataDirectoryOptions, 'disk' | 'directory' | 'maxLogSegmentBytes' | 'maxLogArchiveBytes' | 'log'>,
  record: DirectoryRecord,
): LogOptions {
  const { disk, directory, maxLogSegmentBytes = DEFAULT_SEGMENT_BYTES, maxLogArchiveBytes } = options;
  return {
    disk,
    directory: join(directory, LOG_DIRECTORY),
    incarnation: record.identity.incarnation,
    maxSegmentBytes: maxLogSegmentBytes,
    maxArchiveBytes: maxLogArchiveBytes,
    beganAfter: record.current?.position.index ?? 0,
    log: options.log,
  };
}

const LOG_DIRECTORY = 'log';
const NOWHERE: LogPosition = { index: 0, term: 0 };
const BOOTSTRAP_POSITION: LogPosition = { index: 1, term: 1 };

/** Syncs all ancestors of a new directory. Otherwise a crash could lose the directory with all its contents. */
async function syncParents(disk: Disk, directory: string): Promise<void> {
  for (let parent = dirname(directory); ; parent = dirname(parent)) {
    await disk.syncDirectory(parent).catch((error: NodeJS.ErrnoException) => {
      // If this process cannot open or write to a parent, it cannot have created anything in that parent, so there is
      // nothing to sync.
      if (!['EACCES', 'EPERM', 'EROFS'].includes(error.code ?? '')) throw error;
    });
    if (parent === dirname(parent)) return;
  }
}

async function createRecord({ disk, directory, drawIncarnation }: DataDirectoryOptions): Promise<DirectoryRecord> {
  const incarnation = drawIncarnation();
  if (!/^[0-9a-f]{32}$/.test(incarnation))
    throw new Error(`an incarnation is 32 hexadecimal digits, not ${incarnation}`);
  const identity: Identity = { format: DIRECTORY_FORMAT, incarnation, grant: { kind: 'None' }, isRemoved: false };
  const record = { identity, current: null };
  await writeDirectoryRecord(disk, directory, record);
  return record;
}

class OpenDataDirectory implements DataDirectory {
  readonly #options: DataDirectoryOptions;
  readonly #segments: SegmentLog;
  readonly #states: StateDirectories;
  readonly #filesPlace: FilesPlace | null;
  readonly log: RaftLog;
  readonly parking: DataDirectory['parking'];
  readonly scrubTimes: DataDirectory['scrubTimes'];
  #onDamage: (damage: Error) => void = () => {};
  #record: DirectoryRecord;
  #restored: RestoredLog | null;
  #engine: Engine | null = null;
  #staged: StagedSnapshot | null = null;
  #snapshotsOpened = 0;
  /** Serializes changes to the record. */
  readonly #changes = new Mutex();

  constructor(
    options: DataDirectoryOptions,
    record: DirectoryRecord,
    opened: OpenedLog,
    stateDirectories: readonly string[],
  ) {
    this.#options = options;
    this.#record = record;
    this.#segments = opened.log;
    this.#restored = opened.restored;
    this.#states = new StateDirectories(options.disk, options.directory, options, stateDirectories);
    const { disk, engineFiles } = options;
    this.#filesPlace = engineFiles === undefined ? null : { disk, states: this.#states, engineFiles };
    this.log = this.#releaseRestoredOnAppend(opened.log);
    this.parking = localRecord(disk, options.directory, 'parked');
    this.scrubTimes = localRecord(disk, options.directory, 'scrubbed');
  }

  get identity(): Identity {
    return this.#record.identity;
  }

  get restored(): RestoredLog {
    if (this.#restored === null) throw new Error('the restored log was released at the first append');
    return this.#restored;
  }

  get engine(): Engine | null {
    return this.#engine;
  }

  /** Completes any work that a crash interrupted, and opens the applied state. */
  async start(mustRestartLog: boolean, remove: readonly string[]): Promise<void> {
    await this.#states.remove(remove);
    const { current } = this.#record;
    if (current === null) return;
    const path = this.#states.pathOf(current.folder);
    this.#engine = this.#watched(await this.#states.open(current.folder));
    const applied = await this.#describe(this.#engine, path);
    if (applied.index < current.position.index) {
      throw new DataDamaged(
        path,
        0,
        `the state has applied index ${applied.index}, but it started at ${current.position.index}`,
      );
    }
    if (mustRestartLog) await this.#restartLog(applied);
    await this.#noteLogRestarted();
    const contradiction = checkApplied(applied, this.restored);
    if (contradiction !== null) throw new DataDamaged(path, 0, contradiction);
  }

  acceptBootstrap(
    record: BootstrapRecord,
    memberId: number,
    data: string | StagedState | null = record.snapshotPath,
  ): Promise<void> {
    return this.#changes.run(async () => {
      const grant = grantBootstrap(this.identity, record, memberId);
      if (grant === this.identity.grant) return;
      const origin: StateOrigin = { kind: 'Bootstrap', record, memberId };
      const rows = typeof data === 'string' ? rowsOfSnapshotFile(this.#options.disk, data) : [];
      const staged = typeof data === 'string' || data === null ? await this.stageState() : data;
      await this.#createInitialState(staged, grant, origin, rows, {
        term: BOOTSTRAP_POSITION.term,
        vote: 0,
        commit: BOOTSTRAP_POSITION.index,
      });
    });
  }

  stageState(): Promise<StagedState> {
    return this.#states.stage();
  }

  acceptJoin(record: JoinRecord): Promise<void> {
    return this.#changes.run(async () => {
      const grant = grantJoin(this.identity, record);
      if (grant !== this.identity.grant) await this.#write({ ...this.#record, identity: { ...this.identity, grant } });
    });
  }

  acceptRecovery(record: RecoveryRecord, memberId: number, tail: readonly Entry[]): Promise<void> {
    return this.#changes.run(async () => {
      const grant = grantRecovery(this.identity, this.#engine !== null, record, memberId);
      if (grant === this.identity.grant) return;
      const snapshot = this.#engine!.snapshot();
      try {
        // Recovery works on a copy of the state. A crash before the copy becomes current leaves this member unchanged.
        const { term } = this.#segments.state.hardState;
        const staged = await this.stageState();
        await this.#createInitialState(staged, grant, { kind: 'Recovery', record, memberId, tail }, allRows(snapshot), {
          term,
          vote: 0,
          commit: 0,
        });
      } finally {
        await snapshot.close();
      }
    });
  }

  onDamage(listener: (damage: Error) => void): void {
    this.#onDamage = listener;
  }

  markRemoved(): Promise<void> {
    return this.#changes.run(async () => {
      if (this.identity.isRemoved) return;
      await this.#write({ ...this.#record, identity: { ...this.identity, isRemoved: true } });
    });
  }

  startSnapshot(id: string, header: SnapshotHeader): Promise<IncomingSnapshot> {
    return this.#changes.run(async () => {
      const clusterId = clusterIdOf(this.identity.grant);
      if (header.clusterId !== clusterId) {
        throw new SnapshotDamaged(
          `the snapshot belongs to cluster ${header.clusterId}, but this member belongs to ${clusterId}`,
        );
      }
      await this.#staged?.discard();
      this.#staged = new StagedSnapshot(id, header, await this.#receive(header), this.#options.describeState);
      return this.#staged;
    });
  }

  resumableSnapshot(): (IncomingSnapshot & { readonly id: string }) | null {
    const phase = this.#staged?.phase;
    return phase === 'Receiving' || phase === 'Complete' ? this.#staged : null;
  }

  installSnapshot(snapshot: IncomingSnapshot, hardState: HardState): Promise<Engine> {
    return this.#changes.run(async () => {
      const staged = this.#staged;
      if (staged === null || snapshot !== staged || staged.phase !== 'Finished') {
        throw new Error('only a finished snapshot of this data directory can be installed');
      }
      const { index, term, membership } = staged.header;
      if (index <= this.#segments.state.base.index) {
        throw new Error(
          `a snapshot at ${index} cannot replace a log that begins after ${this.#segments.state.base.index}`,
        );
      }
      const state = staged.handOver();
      this.#staged = null;
      await this.#makeCurrent(state, this.identity.grant, { index, term, membership }, hardState);
      return this.#engine!;
    });
  }

  openSnapshot(snapshot: EngineSnapshot, header: SnapshotHeader): SnapshotSource {
    // Rows that are not replicated, such as the key counts, may differ between two snapshots at the same index, so each
    // snapshot gets its own ID.
    const id = `${this.identity.incarnation}-${header.index}-${++this.#snapshotsOpened}`;
    return new EngineSnapshotSource(id, header, snapshot);
  }

  openSnapshotOfFiles(
    headerOf: (state: EngineReader) => Promise<SnapshotHeader | null>,
  ): Promise<SnapshotToSend | null> {
    return this.#changes.run(async () => {
      if (this.#options.sendsRowsOnly) return null;
      if (this.#filesPlace === null || this.#engine === null) return null;
      if (!hasSpaceToPinFiles(await this.freeBytes(), await this.#engine.sizeBytes())) return null;
      await this.#engine.flush();
      // The ID is random: after a restart, the same index may have different files, and a receiver must not resume with
      // them.
      const id = `files-${this.#options.drawIncarnation()}`;
      return keepFiles(this.#filesPlace, this.#record.current!.folder, id, headerOf);
    });
  }

  freeBytes(): Promise<number> {
    return this.#options.disk.freeBytes(join(this.#options.directory, RECORD_NAME));
  }

  close(): Promise<void> {
    return this.#changes.run(async () => {
      await this.#staged?.close();
      await this.#engine?.close();
      await this.#segments.close();
    });
  }

  #watched(engine: Engine): Engine {
    const watched = reportingDamage(engine, (damage) => {
      // Damage in a state that a snapshot has replaced no longer matters.
      if (this.#engine === watched) this.#onDamage(damage);
    });
    return watched;
  }

  async #receive({ filesBytes }: SnapshotHeader): Promise<ArrivingState> {
    if (filesBytes === undefined) return receiveRows(await this.#states.stage());
    if (this.#filesPlace === null) throw new Error('this storage engine cannot install a file-based snapshot');
    if (!hasSpaceToPinFiles((await this.freeBytes()) - filesBytes, filesBytes)) {
      throw new Error(
        `too little free disk space for ${filesBytes} bytes of snapshot files: the leader will send rows instead`,
      );
    }
    return receiveFiles(this.#filesPlace);
  }

  /** Builds the initial state for a grant. The state and the grant become durable atomically. */
  async #createInitialState(
    staged: StagedState,
    grant: Identity['grant'],
    origin: StateOrigin,
    rows: RowPages,
    hardState: HardState,
  ): Promise<void> {
    let applied: StateDescription;
    try {
      for await (const page of rows) {
        await staged.engine.write(page.map(({ key, value }) => ({ kind: 'Put', key, value })));
      }
      await this.#options.initializeState(staged.engine, origin);
      await staged.engine.flush();
      applied = await this.#options.describeState(staged.engine);
    } catch (error) {
      await staged.drop();
      throw error;
    }
    await this.#makeCurrent(staged, grant, applied, hardState);
  }

  /**
   * Makes a newly built state current, in the order described in crash-recovery.ts. An error here terminates the
   * process, and the next startup completes the work.
   */
  async #makeCurrent(
    staged: StagedState,
    grant: Identity['grant'],
    applied: StateDescription,
    hardState: HardState,
  ): Promise<void> {
    const { index, term } = applied;
    const old = { engine: this.#engine, directory: this.#record.current?.folder };
    await this.#write({
      identity: { ...this.identity, grant },
      current: {
        folder: staged.stateDirectory,
        position: { index, term },
        // The hard state may lag behind the new state. Raise it, because an applied entry is committed and its term has
        // begun.
        hardState: { ...hardState, term: Math.max(hardState.term, term), commit: Math.max(hardState.commit, index) },
        isLogRestarted: false,
      },
    });
    this.#engine = this.#watched(await this.#states.promote(staged));
    await this.#restartLog(applied);
    await this.#noteLogRestarted();
    await old.engine?.close();
    if (old.directory !== undefined) await this.#states.remove([old.directory]);
  }

  async #restartLog({ membership }: StateDescription): Promise<void> {
    const { position, hardState } = this.#record.current!;
    const configuration = { membership, commit: position.index };
    await this.#segments.restart(position, hardState, configuration);
    this.#restored = { hardState, configuration, base: position, entries: [] };
  }

  async #noteLogRestarted(): Promise<void> {
    const { current } = this.#record;
    if (current === null || current.isLogRestarted) return;
    await this.#write({ ...this.#record, current: { ...current, isLogRestarted: true } });
  }

  async #describe(engine: Engine, path: string): Promise<StateDescription> {
    try {
      return await this.#options.describeState(engine);
    } catch (error) {
      if (!(error instanceof DamagedRecord)) throw error;
      throw new DataDamaged(path, 0, error.message, { cause: error });
    }
  }

  async #write(record: DirectoryRecord): Promise<void> {
    await writeDirectoryRecord(this.#options.disk, this.#options.directory, record);
    this.#record = record;
  }

  /** Releases the restored entries on the first append, so that a long log is not retained in memory forever. */
  #releaseRestoredOnAppend(log: SegmentLog): RaftLog {
    return {
      append: (batch) => {
        this.#restored = null;
        return log.append(batch);
      },
      truncatePrefix: (base) => log.truncatePrefix(base),
      read: (from, through) => log.read(from, through),
      retainForArchiver: () => log.retainForArchiver(),
      giveUpArchive: (bytes) => log.giveUpArchive(bytes),
      reserveSpace: (freeBytes) => log.reserveSpace(freeBytes),
      get sizeBytes() {
        return log.sizeBytes;
      },
      get archiveBytes() {
        return log.archiveBytes;
      },
      close: () => log.close(),
    };
  }
}
