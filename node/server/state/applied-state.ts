/**
 * The store of a running member, and the membership that is in use: both follow the log, and both may be replaced by a
 * snapshot.
 */
import type { Entry, HardState, MemberId } from '../../raft/types.ts';
import type {
  ClusterId,
  DataDirectory,
  DurableConfiguration,
  SnapshotSource,
  SnapshotToSend,
} from '../../storage/types.ts';
import type { Engine } from '../../store/engine.ts';
import { OLDEST_FORMAT } from '../../store/formats.ts';
import { type StateHash, Store, type StoreOptions } from '../../store/store.ts';
import type { CommittedEntry, Membership, Result, Watch, WatchOptions } from '../../store/types.ts';
import type { Clock } from '../clock.ts';
import { closed } from '../closed-errors.ts';
import type { Observer } from '../observer.ts';
import { RequestError } from '../request-error.ts';
import type { StagedSnapshot } from '../snapshots/incoming-snapshots.ts';
import { asRequestErrors } from '../store-errors.ts';
import { snapshotHeaderOf } from '../stored-state.ts';
import { Applier } from './applier.ts';
import { Housekeeping } from './housekeeping.ts';
import { newerOf } from './state-at-start.ts';
import { WriteBack } from './write-back.ts';

export type AppliedStateEvents = {
  entriesApplied(entries: readonly CommittedEntry[], results: readonly (Result | null)[], bytes: number): void;
  /** The Configuration entry at `index` was applied; `membership` is durable and from now on in use. */
  membershipApplied(index: number, membership: Membership): void;
  snapshotInstalled(): void;
  fatal(error: unknown): void;
};

export type AppliedStateDependencies = {
  readonly id: MemberId;
  /**
   * Index of the last entry that this member has ever known to be committed. Until that is applied anew, it would
   * answer from an older state.
   */
  readonly mustReapplyThrough: number;
  readonly directory: DataDirectory;
  readonly clusterId: ClusterId;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly storeOptions: StoreOptions;
  /** Records a configuration; resolves when it would survive a crash. */
  readonly recordConfiguration: (configuration: DurableConfiguration) => Promise<void>;
  readonly events: AppliedStateEvents;
};

/** Where the state gets what comes next. */
type Phase =
  /** From the log. */
  | 'Following'
  /** From a snapshot that the core has accepted, and that is not installed yet. */
  | 'AwaitingSnapshot'
  /** From nowhere: the engine is about to be closed. */
  | 'Stopped';

export class AppliedState {
  readonly #with: AppliedStateDependencies;
  readonly #writeBack: WriteBack;
  readonly #housekeeping: Housekeeping;
  /** It holds the store. Null until the first snapshot of a member that joins. */
  #applier: Applier | null;
  #membership: Membership | null;
  #phase: Phase = 'Following';

  /** @param membership the newest that was acknowledged; it may be ahead of the store's */
  constructor(dependencies: AppliedStateDependencies, store: Store | null, membership: Membership | null) {
    const { directory, clock, observer, events } = dependencies;
    const fatal = (error: unknown): void => events.fatal(error);
    this.#with = dependencies;
    this.#applier = store === null ? null : this.#createApplier(store);
    this.#membership = membership;
    this.#writeBack = new WriteBack({ clock, observer, fatal });
    this.#housekeeping = new Housekeeping({
      clock,
      observer,
      store: () => this.store,
      engine: () => directory.engine,
      freeBytes: () => directory.freeBytes(),
      fatal,
    });
  }

  /** The store; null until the first snapshot of a member that joins. */
  get store(): Store | null {
    return this.#applier?.store ?? null;
  }

  /** @throws RequestError while there is no store */
  servingStore(): Store {
    if (this.#applier === null) throw stateless();
    return this.#applier.store;
  }

  /** @throws RequestError also when this member stops: its engine is about to be closed under the new watch */
  watch(options: WatchOptions): Watch {
    if (this.#isStopped) throw closed('Stopping');
    return this.servingStore().watch(options);
  }

  /** The membership that is in use, and durable. */
  get membership(): Membership | null {
    return this.#membership;
  }

  /** The format that the cluster speaks, as far as this member has applied. */
  get clusterFormat(): number {
    return this.#applier?.store.format ?? OLDEST_FORMAT;
  }

  get appliedIndex(): number {
    return this.#applier?.store.appliedIndex ?? 0;
  }

  apply(entries: readonly Entry[]): void {
    if (this.#applier === null) throw new Error('entries were committed before there was any state to apply them to');
    this.#applier.apply(entries);
  }

  /** Whether this member has applied all that it ever acknowledged, and is in the membership in use. */
  get isMember(): boolean {
    const { id, mustReapplyThrough } = this.#with;
    if (this.#applier === null || this.appliedIndex < mustReapplyThrough) return false;
    return this.#membership?.members.some((member) => member.id === id) ?? false;
  }

  /** Whether the engine takes no writes, so that what is committed cannot be applied. */
  get isStalled(): boolean {
    return this.#writeBack.isStalled;
  }

  /** See `Store.hash`. @throws RequestError */
  hash(revision: number): Promise<StateHash> {
    return this.#readWhole((store) => asRequestErrors(() => store.hash(revision)));
  }

  /**
   * Opens a snapshot of the state as it is between two applied batches.
   *
   * @param highestFormat what the header tells at most as the snapshot's own format
   */
  openSnapshot(highestFormat: number): Promise<SnapshotSource> {
    return this.#readWhole(() => this.#openSnapshot(highestFormat));
  }

  async #openSnapshot(highestFormat: number): Promise<SnapshotSource> {
    if (this.#applier === null) throw stateless();
    await this.servingStore().settle();
    const snapshot = await this.#applier.between(async () => {
      const store = this.servingStore();
      // A large delete came meanwhile. Its keys would be there again for whoever begins with the snapshot.
      if (!store.isSettled) return null;
      const { directory, clusterId } = this.#with;
      await store.writeBack();
      return directory.openSnapshot((directory.engine as Engine).snapshot(), {
        format: Math.min(store.format, highestFormat),
        ...(store.format > highestFormat ? { dataFormat: store.format } : {}),
        clusterId,
        index: store.appliedIndex,
        term: store.appliedTerm,
        membership: store.membership,
        revision: store.revision,
      });
    });
    return snapshot ?? this.#openSnapshot(highestFormat);
  }

  /** Neither a stop nor a snapshot waits for what may take minutes: the engine is closed under it, and its caller is told why. */
  async #readWhole<T>(read: (store: Store) => Promise<T>): Promise<T> {
    const store = this.servingStore();
    try {
      return await read(store);
    } catch (error) {
      if (this.#isStopped) throw closed('Stopping');
      if (this.#phase === 'Following' && this.store === store) throw error;
      throw new RequestError('not_ready', 'this member is installing a snapshot: use another member');
    }
  }

  /**
   * Opens a snapshot of the engine's files, with all that was applied before the call and perhaps more: applying does not wait
   * for the flush that this takes. Null where rows have to be sent.
   */
  async openSnapshotOfFiles(): Promise<SnapshotToSend | null> {
    await this.servingStore().settle();
    await this.servingStore().writeBack();
    return this.#with.directory.openSnapshotOfFiles(snapshotHeaderOf);
  }

  /**
   * Notes that the core goes on from a snapshot, which covers all that was handed out here. `install` follows when the
   * log comes to it.
   */
  snapshotAccepted(): void {
    if (!this.#isStopped) this.#phase = 'AwaitingSnapshot';
  }

  /** Replaces the whole state by this snapshot. When it resolves, the log has restarted after the snapshot's index. */
  async install(staged: StagedSnapshot, hardState: HardState): Promise<void> {
    const replace = (): Promise<void> => this.#replaceState(staged, hardState);
    try {
      await (this.#applier === null ? replace() : this.#applier.between(replace));
    } catch (error) {
      staged.failed(error as Error);
      throw error;
    }
    this.#with.observer.log('info', 'snapshot_installed', { index: staged.index });
    this.#with.events.snapshotInstalled();
    staged.installed();
  }

  async #replaceState({ snapshot }: StagedSnapshot, hardState: HardState): Promise<void> {
    const { directory, storeOptions } = this.#with;
    const replaced = this.store;
    // What is under way must end first: the engine that it works on is about to be closed.
    await this.#housekeeping.hold();
    replaced?.holdWatches();
    await replaced?.writeBack();
    const engine = await directory.installSnapshot(snapshot, hardState);
    const store = await Store.open(engine, storeOptions);
    if (replaced !== null) store.adoptWatches(replaced);
    if (this.#applier === null) this.#applier = this.#createApplier(store);
    else this.#applier.replaceStore(store);
    this.#membership = newerOf(store.membership, this.#membership);
    if (this.#isStopped) return;
    this.#phase = 'Following';
    this.#housekeeping.resume();
  }

  /** Begins work that is due beside applying; nothing waits for it. */
  runHousekeeping(isSpaceLow: boolean): void {
    this.writeBack();
    this.#housekeeping.tick(isSpaceLow);
  }

  /**
   * Resolves when the history that compactions have given up so far is erased, and its disk space given back.
   * @throws RequestError `no_space` where the disk is too full even for that
   */
  async defragment(): Promise<void> {
    await this.erased();
    const missingBytes = await this.#housekeeping.reclaim();
    if (missingBytes === 0) return;
    const missing = `${Math.ceil(missingBytes / 2 ** 20)} MiB`;
    throw new RequestError(
      'no_space',
      `cannot reclaim the disk space of deleted data: this temporarily requires ${missing} more free space`,
    );
  }

  /** Resolves when the history that compactions have given up so far is erased. */
  erased(): Promise<void> {
    return this.#housekeeping.erase();
  }

  /** Writes what is applied to the engine, so that it is not only in memory; nothing waits for it. */
  writeBack(): void {
    if (this.#applier !== null) this.#writeBack.start(this.#applier.store);
  }

  /** Counts a tick. True when the engine has held up what is committed for `limitTicks`. */
  tick(limitTicks: number): boolean {
    if (this.#applier === null) return false;
    return this.#writeBack.tick(limitTicks, this.#applier.store, this.#applier.isApplying);
  }

  /** Resolves when everything applied before the call would survive a crash. */
  async flush(): Promise<void> {
    await this.store?.writeBack();
    await this.#with.directory.engine?.flush();
  }

  async stop(): Promise<void> {
    this.#phase = 'Stopped';
    const housekeepingRests = this.#housekeeping.hold();
    await this.#applier?.stop();
    await housekeepingRests;
    await this.flush();
    this.store?.close();
  }

  get #isStopped(): boolean {
    return this.#phase === 'Stopped';
  }

  #createApplier(store: Store): Applier {
    const { clock, observer, events } = this.#with;
    return new Applier(store, clock, observer, {
      entriesApplied: (entries, results, bytes) => {
        this.#writeBack.entriesApplied();
        events.entriesApplied(entries, results, bytes);
      },
      configurationApplied: (index, membership) => this.#useMembership(index, membership),
      fatal: (error) => events.fatal(error),
    });
  }

  /**
   * Makes a membership durable, then uses it: after a crash the member must know every configuration that it has acted
   * on.
   */
  async #useMembership(index: number, applied: Membership): Promise<void> {
    // The snapshot's membership is later, and the core uses it already. The log waits for this batch to end before it
    // installs the snapshot, so a record that waited for the log would never be made.
    if (this.#phase !== 'Following') return;
    const membership = newerOf(applied, this.#membership) as Membership;
    if (membership !== this.#membership) {
      await this.#with.recordConfiguration({ membership, commit: index });
      if (this.#isStopped) return;
      this.#membership = membership;
      this.#with.observer.log('info', 'membership_changed', {
        config_index: membership.configIndex,
        voters: membership.voters,
        leaving: membership.leaving,
        members: membership.members.map(({ id }) => id),
      });
    }
    this.#with.events.membershipApplied(index, membership);
  }
}

function stateless(): RequestError {
  return new RequestError('not_ready', 'this member has no data yet: it is waiting for its first snapshot');
}
