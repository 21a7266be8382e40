/**
 * A member's data folder, as the driver sees it: who this member is, the Raft log, the applied state, and snapshots
 * that are being received. The formats, and what start does with every state a crash can leave, are in data-directory.ts.
 */
import type { Entry, HardState } from '../raft/types.ts';
import type { Engine, EngineReader, EngineSnapshot } from '../store/engine.ts';
import type { Membership } from '../store/types.ts';

/** 32 hexadecimal digits, drawn at random when an empty folder is first opened. */
export type Incarnation = string;
/** 16 hexadecimal digits, never all zero. */
export type ClusterId = string;

export type InitialMember = {
  readonly id: number;
  readonly name: string;
  readonly peerAddress: string;
  readonly incarnation: Incarnation;
};

/** How a cluster begins. A folder accepts at most one in its life. */
export type BootstrapRecord = {
  readonly clusterId: ClusterId;
  readonly founders: readonly InitialMember[];
  /** A snapshot file that every founder starts from, or null for an empty store. */
  readonly snapshotPath: string | null;
  /** The SHA-256 of the snapshot's file, in hexadecimal: the first founder to accept adds it, and the others must find the same. */
  readonly snapshotSha256?: string;
  /** The cluster starts empty as a standby, and refuses writes until it is promoted. */
  readonly isStandby?: true;
};

export type PeerHint = { readonly id: number; readonly peerAddress: string; readonly incarnation: Incarnation };

/** Permission to join, given by the cluster that has added this member. */
export type JoinRecord = {
  readonly clusterId: ClusterId;
  readonly memberId: number;
  readonly incarnation: Incarnation;
  /** Where to find other members until the first snapshot tells. */
  readonly peers: readonly PeerHint[];
};

/** The order to go on alone under a new cluster id, after the quorum was lost (contract, "Quorum recovery"). */
export type RecoveryRecord = { readonly clusterId: ClusterId; readonly nonce: string };

export type Identity = {
  readonly format: number;
  readonly incarnation: Incarnation;
  readonly grant:
    | { readonly kind: 'None' }
    | { readonly kind: 'Founder'; readonly record: BootstrapRecord; readonly memberId: number }
    | { readonly kind: 'Joiner'; readonly record: JoinRecord }
    | { readonly kind: 'Survivor'; readonly record: RecoveryRecord; readonly memberId: number };
  /** Whether the member was removed from its cluster: it then stays out under this incarnation. */
  readonly isRemoved: boolean;
};

/** The membership as it was when it took effect here, kept with the log because RocksDB may lag behind it. */
export type DurableConfiguration = { readonly membership: Membership; readonly commit: number };

/** One batch of the log. One fdatasync makes it durable, wholly or not at all. */
export type LogBatch = {
  readonly hardState: HardState | null;
  /** Consecutive entries, which replace everything from the first one's index on. */
  readonly entries: readonly Entry[];
  readonly configuration: DurableConfiguration | null;
};

export type LogPosition = { readonly index: number; readonly term: number };

export type RestoredLog = {
  readonly hardState: HardState;
  readonly configuration: DurableConfiguration | null;
  /** The position just before the first entry that is kept. */
  readonly base: LogPosition;
  readonly entries: readonly Entry[];
};

export interface RaftLog {
  /**
   * Writes a batch; it is durable when this resolves. One write is in flight: the caller gathers what arrives
   * meanwhile. Any error is final.
   */
  append(batch: LogBatch): Promise<void>;
  /**
   * Forgets entries through `base`, which have been applied. That is durable when it resolves; files are deleted a
   * little later.
   */
  truncatePrefix(base: LogPosition): Promise<void>;
  /** How many bytes the entries after the base take, which is what a cut can make smaller. */
  readonly sizeBytes: number;
  /**
   * Reads entries back from disk, also such as were cut: from `from`, or the first after it that is there. Ends where one is
   * missing.
   *
   * @param through has been applied, and so have those before it
   */
  read(from: number, through: number): AsyncIterable<readonly Entry[]>;
  /** How many bytes the files take that are kept for whoever archives the log, and for nothing else. */
  readonly archiveBytes: number;
  /** Deletes such files, the oldest first, until so many bytes are free. Resolves with how many are. */
  giveUpArchive(bytes: number): Promise<number>;
  close(): Promise<void>;
}

/** A snapshot that is being received: its rows go to a new state folder that nothing refers to yet. */
export interface IncomingSnapshot {
  /**
   * Takes one chunk as it came from `SnapshotSource`, in order from chunk 0; throws `SnapshotDamaged` if its hash does
   * not match.
   */
  write(chunk: Uint8Array): Promise<void>;
  /** How many chunks are written: a broken transfer resumes there. */
  readonly chunkCount: number;
  /** Flushes and verifies the whole snapshot; afterwards only `install` or `discard` may be called. */
  finish(): Promise<void>;
  discard(): Promise<void>;
}

/** A snapshot for another member. The same `id` always gives the same chunks. */
export interface SnapshotToSend {
  readonly id: string;
  /** The position and membership that the content stands for. */
  readonly header: SnapshotHeader;
  /** The chunks from number `from` on. The last chunk says that it is the last and carries the hash of them all. */
  chunks(from: number): AsyncIterable<Buffer>;
  close(): Promise<void>;
}

/** A snapshot of rows, which may also be saved. */
export interface SnapshotSource extends SnapshotToSend {
  /** The content itself, for whoever writes it in another format. */
  readonly rows: EngineReader;
}

export type StateFile = { readonly name: string; readonly sizeBytes: number };

/** What an engine offers whose files another member can begin with. Folders are given by their paths. */
export interface EngineFiles {
  /**
   * Puts into the empty folder `to` what the engine that runs in `from` has flushed, without copying its rows. The engine's
   * later work changes nothing of it.
   *
   * @param read is given the state that was kept
   * @returns the files that make up that state, and what `read` has found
   */
  keep<T>(
    from: string,
    to: string,
    read: (state: EngineReader) => Promise<T>,
  ): Promise<{ readonly files: readonly StateFile[]; readonly found: T }>;
  /**
   * Reads all rows of the state in `directory`, which is not open and stays as it is.
   *
   * @param scratch an empty folder beside it
   * @throws SnapshotDamaged
   */
  check(directory: string, scratch: string): Promise<void>;
}

export type SnapshotHeader = {
  /** Only between members: the chunks hold the engine's files in place of its rows, and these are so large. */
  readonly filesBytes?: number;
  /** What it takes to read and check the snapshot. */
  readonly format: number;
  /** What it takes to begin a cluster with the snapshot, where that is more. */
  readonly dataFormat?: number;
  readonly clusterId: ClusterId;
  readonly index: number;
  readonly term: number;
  readonly membership: Membership;
  readonly revision: number;
};

export interface DataDirectory {
  readonly identity: Identity;
  readonly log: RaftLog;
  /**
   * The log as it was found at open, or as a grant has left it. After the first append it is dropped, and asking for it
   * is an error.
   */
  readonly restored: RestoredLog;
  /**
   * The engine of the applied state, which `installSnapshot` replaces. Null until the member has founded, joined with a
   * snapshot, or recovered.
   */
  readonly engine: Engine | null;
  /**
   * Founds a cluster: makes the initial state, with applied index 1, term 1 and the founders as voters. It is durable
   * when this resolves. An equal record is accepted again, another is refused with `GrantConflict`.
   */
  acceptBootstrap(record: BootstrapRecord, memberId: number, snapshotFile?: string | null): Promise<void>;
  acceptJoin(record: JoinRecord): Promise<void>;
  /**
   * Makes this member the only voter under the new cluster id and raises the revision. A record with the same nonce is
   * accepted again.
   *
   * @param tail entries of its log after those applied: a lost leader may have acknowledged them, so they are kept
   */
  acceptRecovery(record: RecoveryRecord, memberId: number, tail: readonly Entry[]): Promise<void>;
  markRemoved(): Promise<void>;
  startSnapshot(id: string, header: SnapshotHeader): Promise<IncomingSnapshot>;
  /** The transfer that a broken connection left behind, which a sender of the same id can go on with. */
  resumableSnapshot(): (IncomingSnapshot & { readonly id: string }) | null;
  /**
   * Makes the snapshot the applied state: writes the record that names it, restarts the log after its index with
   * `hardState`, then removes the old state's folder. Resolves with the new engine; the old one is closed.
   */
  installSnapshot(snapshot: IncomingSnapshot, hardState: HardState): Promise<Engine>;
  openSnapshot(snapshot: EngineSnapshot, header: SnapshotHeader): SnapshotSource;
  /**
   * Flushes the engine, and opens a snapshot of its files, while writes go on. Null where the engine has no files to give,
   * the disk no room to keep them, or `headerOf` no header.
   *
   * @param headerOf tells what the files stand for, which is not less than what was written before this call
   */
  openSnapshotOfFiles(
    headerOf: (state: EngineReader) => Promise<SnapshotHeader | null>,
  ): Promise<SnapshotToSend | null>;
  freeBytes(): Promise<number>;
  close(): Promise<void>;
}
