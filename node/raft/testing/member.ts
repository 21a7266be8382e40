/**
 * A core with a disk and a state machine. The test drives each step: take the output, finish a write, apply,
 * checkpoint, crash. A crash loses all unfinished writes and everything applied since the checkpoint.
 */
import { Raft } from '../raft.ts';
import type {
  AppendToLog,
  Configuration,
  Entry,
  HardState,
  MemberId,
  Message,
  Position,
  RaftEvent,
  RaftOptions,
  ReadReady,
} from '../types.ts';
import { EntryKind } from '../types.ts';
import { applyEntry, configurationAfter, type State } from './state-machine.ts';

export type Disk = {
  hardState: HardState;
  base: Position;
  entries: Entry[];
  /** The latest applied configuration, and the index of the committed entry that produced it. */
  configuration: { readonly configuration: Configuration; readonly index: number };
  /** The applied state as of the last checkpoint. */
  checkpoint: State;
};

/** The core options that a test may set. The member's state machine supplies `configurationAfter`. */
export type TestOptions = Omit<RaftOptions, 'configurationAfter'>;

export type Observer = {
  /** Called after every call to the core, which may have advanced the commit index. */
  stepped(member: TestMember): void;
  sent(message: Message): void;
  happened(member: TestMember, event: RaftEvent): void;
  applied(member: TestMember, entry: Entry): void;
  readConfirmed(member: TestMember, ready: ReadReady): void;
  readDropped(member: TestMember, requestId: number): void;
  snapshotNeeded(member: TestMember, to: MemberId): void;
};

export class TestMember {
  readonly id: MemberId;
  readonly disk: Disk;
  readonly options: TestOptions;
  readonly observer: Observer;
  #raft: Raft | null = null;
  state: State;
  writes: AppendToLog[] = [];
  committed: Entry[] = [];
  /** Contents of the snapshots offered to the core, by index. */
  readonly staged: Map<number, State> = new Map();
  /** While set, `Cluster.settle` leaves the disk's writes unfinished. */
  isDiskHeld = false;
  /** While set, `Cluster.settle` applies nothing. */
  isApplyHeld = false;

  constructor(disk: Disk, options: TestOptions, observer: Observer) {
    this.id = options.id;
    this.disk = disk;
    this.options = options;
    this.observer = observer;
    this.state = disk.checkpoint;
    this.start();
  }

  get isUp(): boolean {
    return this.#raft !== null;
  }

  get raft(): Raft {
    if (this.#raft === null) throw new Error(`member ${this.id} is down`);
    return this.#raft;
  }

  start(): void {
    const { hardState, base, entries, configuration, checkpoint } = this.disk;
    const commit = Math.max(hardState.commit, configuration.index, checkpoint.index);
    const isCheckpointNewer = checkpoint.configurationIndex > configuration.index;
    this.state = checkpoint;
    const options = { ...this.options, configurationAfter: (entry: Entry) => configurationAfter(this.state, entry) };
    this.#raft = new Raft(options, {
      hardState: { ...hardState, commit },
      base,
      entries,
      configuration: isCheckpointNewer ? checkpoint.configuration : configuration.configuration,
      configurationIndex: Math.max(checkpoint.configurationIndex, configuration.index),
      applied: checkpoint.index,
      mustReapplyThrough: commit,
    });
  }

  crash(): void {
    this.#raft = null;
    this.writes = [];
    this.committed = [];
    this.staged.clear();
  }

  step(message: Message): void {
    this.raft.step(message);
    this.observer.stepped(this);
  }

  /** Takes the core's output. Returns false if there was none. */
  collect(mayHoldCommit = false): boolean {
    const output = this.raft.takeOutput(mayHoldCommit);
    if (output === null) return false;
    for (const message of output.messages) this.observer.sent(message);
    if (output.append !== null) this.writes.push(output.append);
    this.committed.push(...output.committed);
    for (const event of output.events) this.observer.happened(this, event);
    for (const ready of output.reads) this.observer.readConfirmed(this, ready);
    for (const requestId of output.droppedReads) this.observer.readDropped(this, requestId);
    for (const to of output.snapshotsNeeded) this.observer.snapshotNeeded(this, to);
    return true;
  }

  /** Makes the oldest write durable and sends its replies. */
  finishWrite(): boolean {
    const write = this.writes.shift();
    if (write === undefined) return false;
    const { disk } = this;
    if (write.snapshot !== null) this.#install(write.snapshot.index);
    const first = write.entries[0];
    if (first !== undefined) {
      disk.entries.length = first.index - disk.base.index - 1;
      disk.entries.push(...write.entries);
    }
    if (write.hardState !== null) disk.hardState = write.hardState;
    for (const reply of write.replies) this.observer.sent(reply);
    this.raft.appended(write.token);
    this.observer.stepped(this);
    return true;
  }

  /** Applies the next committed entry. */
  apply(): boolean {
    const entry = this.committed.shift();
    if (entry === undefined) return false;
    this.state = applyEntry(this.state, entry);
    this.observer.applied(this, entry);
    if (entry.kind === EntryKind.Configuration) {
      const { configuration } = this.state;
      this.#recordConfiguration(configuration, entry.index);
      this.raft.applyConfiguration(entry.index, configuration);
    }
    this.raft.appliedTo(entry.index);
    this.observer.stepped(this);
    return true;
  }

  checkpoint(): void {
    this.disk.checkpoint = this.state;
  }

  /** Truncates the log through `index`, which the checkpoint must cover. */
  truncatePrefix(index: number): void {
    const { disk } = this;
    if (index > disk.checkpoint.index || index <= disk.base.index) return;
    const last = disk.entries[index - disk.base.index - 1] as Entry;
    this.raft.compact(index);
    disk.entries.splice(0, index - disk.base.index);
    disk.base = { index, term: last.term };
  }

  #install(index: number): void {
    const state = this.staged.get(index);
    if (state === undefined) throw new Error(`member ${this.id} must install a snapshot that is not staged`);
    this.disk.base = { index: state.index, term: state.term };
    this.disk.entries = [];
    this.disk.checkpoint = state;
    this.state = state;
    this.committed = this.committed.filter((entry) => entry.index > index);
    this.#recordConfiguration(state.configuration, state.index);
  }

  #recordConfiguration(configuration: Configuration, index: number): void {
    if (index <= this.disk.configuration.index) return;
    this.disk.configuration = { configuration, index };
  }
}
