/**
 * The disk of one simulated machine, which outlives its processes. File contents are durable only after
 * `DiskFile.sync`, and directory entries only after `syncDirectory`. Power loss keeps an arbitrary part of the unsynced
 * data. The disk can be slow, stall, fill up, fail an fsync, and flip bits.
 */
import type { Disk, DiskFile } from '../../../node/data-directory/disk.ts';
import type { Random } from '../random.ts';
import type { Scheduler } from '../scheduler.ts';
import { SimulatedFile, type Survival } from './file.ts';
import type { Life } from './life.ts';
import type { ModelRows } from './model-rows.ts';

export class Directory {
  readonly entries: Map<string, Node> = new Map();
  readonly durable: Map<string, Node> = new Map();
  /** The rows of the engine stored in this directory; null if there is none. */
  rows: ModelRows | null = null;
}
export type Node = SimulatedFile | Directory;

/** One atomic directory change: a create, remove or rename. */
type NameChange = readonly { readonly directory: Directory; readonly name: string; readonly node: Node | null }[];

export type DiskOperation =
  | 'open'
  | 'create'
  | 'write'
  | 'read'
  | 'sync'
  | 'truncate'
  | 'list'
  | 'rename'
  | 'remove'
  | 'removeDirectory'
  | 'makeDirectory'
  | 'syncDirectory'
  | 'engineRead'
  | 'engineWrite'
  | 'engineFlush'
  | 'engineOpen';

export type DiskSettings = {
  readonly latencyMs: number;
  readonly syncLatencyMs: number;
  /** The probability that an operation takes ten times as long as usual. */
  readonly slowChance: number;
  readonly capacityBytes: number;
};

/** Called before and after each operation takes effect. Crashes are injected here. */
export type DiskWatcher = (moment: 'Before' | 'After', operation: DiskOperation, path: string) => void;

export class SimulatedDisk {
  readonly settings: DiskSettings;
  readonly random: Random;
  readonly scheduler: Scheduler;
  #root = new Directory();
  #unsyncedNames: NameChange[] = [];
  /** The number of power losses. Operations in flight during a power loss never complete. */
  #epoch = 0;
  #stalledUntilMs = 0;
  #engineStalledUntilMs = 0;
  #failSyncIn = 0;
  #fillerBytes = 0;
  watcher: DiskWatcher = () => {};
  /** The extra time that an engine read takes, after it has seen the rows. */
  engineReadDelayMs: () => number = () => 0;
  /** The extra time that each sync takes. */
  extraSyncMs = 0;
  /** Selects syncs that fail with EIO. Unlike `failSync`, it covers any number of concurrent syncs. */
  mustFail: (operation: DiskOperation) => boolean = () => false;
  /** Receives trace notes on directory changes and on what survived a power loss. */
  onNote: (what: string) => void = () => {};

  constructor(scheduler: Scheduler, random: Random, settings: DiskSettings) {
    this.scheduler = scheduler;
    this.random = random;
    this.settings = settings;
  }

  /** The disk as one process sees it. */
  mount(life: Life): Disk {
    const perform = <T>(operation: DiskOperation, path: string, effect: () => T): Promise<T> =>
      this.perform(life, operation, path, effect);
    return {
      open: (path, mode) =>
        perform(mode === 'create' ? 'create' : 'open', path, () => {
          const file = mode === 'create' ? this.#create(path) : this.#file(path);
          return this.#handle(life, path, file, mode !== 'read');
        }),
      list: (directory) => perform('list', directory, () => [...this.#directory(directory).entries.keys()].sort()),
      rename: (from, to) => perform('rename', from, () => this.#rename(from, to)),
      remove: (path) =>
        perform('remove', path, () => {
          this.#file(path);
          this.#change([{ ...this.#parentOf(path), node: null }]);
        }),
      removeDirectory: (path) => perform('removeDirectory', path, () => this.#removeDirectory(path)),
      makeDirectory: (path) => perform('makeDirectory', path, () => void this.directoryAt(path)),
      syncDirectory: (path) =>
        this.performSync(life, 'syncDirectory', path, () => {
          const directory = this.#directory(path);
          const covered = new Set(
            this.#unsyncedNames.filter((change) => change.some((edit) => edit.directory === directory)),
          );
          return { finish: () => this.#syncNames(covered) };
        }),
      freeBytes: (directory) => perform('list', directory, () => Math.max(0, this.freeBytes())),
    };
  }

  /**
   * Performs an operation for a process. It takes effect immediately and completes after a delay. The watcher may kill
   * the process before or after the effect.
   */
  perform<T>(life: Life, operation: DiskOperation, path: string, effect: () => T): Promise<T> {
    const never = new Promise<T>(() => {});
    if (!life.isAlive) return never;
    if (CHANGES_NAMES.has(operation)) this.onNote(`${operation} ${path}`);
    this.watcher('Before', operation, path);
    if (!life.isAlive) return never;
    let outcome: { value: T } | { error: Error };
    try {
      outcome = { value: effect() };
    } catch (error) {
      outcome = { error: error as Error };
    }
    this.watcher('After', operation, path);
    return life.operation(this.#delayMs(operation), () => {
      if ('error' in outcome) throw outcome.error;
      return outcome.value;
    });
  }

  /** `begin` records what the sync must cover. After a delay, that data is durable or the sync fails. */
  performSync(
    life: Life,
    operation: DiskOperation,
    path: string,
    begin: () => { finish(): void; fail?(): void },
  ): Promise<void> {
    if (!life.isAlive) return new Promise(() => {});
    if (operation !== 'sync') this.onNote(`${operation} ${path}`);
    this.watcher('Before', operation, path);
    const epoch = this.#epoch;
    let sync: { finish(): void; fail?(): void };
    try {
      sync = begin();
    } catch (error) {
      return life.operation(0, () => {
        throw error;
      });
    }
    return life.operation(this.#delayMs(operation), () => {
      if (epoch !== this.#epoch) return;
      const isDue = operation !== 'engineFlush' && this.#failSyncIn > 0 && --this.#failSyncIn === 0;
      if (isDue || this.mustFail(operation)) {
        if (this.random.chance(0.5)) sync.fail?.();
        throw diskError('EIO', path);
      }
      sync.finish();
      this.watcher('After', operation, path);
    });
  }

  /** Returns the directory at a path, creating missing directories. */
  directoryAt(path: string): Directory {
    let directory = this.#root;
    for (const name of parts(path)) {
      let next = directory.entries.get(name);
      if (next === undefined) {
        next = new Directory();
        this.#change([{ directory, name, node: next }]);
      }
      if (!(next instanceof Directory)) throw diskError('ENOTDIR', path);
      directory = next;
    }
    return directory;
  }

  usedBytes(): number {
    return bytesUnder(this.#root) + this.#fillerBytes;
  }

  freeBytes(): number {
    return this.settings.capacityBytes - this.usedBytes();
  }

  /** Every file's path and content. */
  files(): Map<string, SimulatedFile> {
    const result = new Map<string, SimulatedFile>();
    const walk = (directory: Directory, path: string): void => {
      for (const [name, node] of directory.entries) {
        if (node instanceof Directory) walk(node, `${path}/${name}`);
        else result.set(`${path}/${name}`, node);
      }
    };
    walk(this.#root, '');
    return result;
  }

  stall(forMs: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.scheduler.nowMs + forMs);
  }

  /** Stalls only the engine's writes and flushes, like a compaction write stall. File operations continue. */
  stallEngine(forMs: number): void {
    this.#engineStalledUntilMs = Math.max(this.#engineStalledUntilMs, this.scheduler.nowMs + forMs);
  }

  /** Fails the `count`th sync from now with EIO. The data that it covered may not be durable. */
  failSync(count: number): void {
    this.#failSyncIn = count;
  }

  /** Fills the disk until `freeBytes` remain. `release` frees the space again. */
  fillUntil(freeBytes: number): void {
    this.#fillerBytes = Math.max(0, this.#fillerBytes + this.freeBytes() - freeBytes);
  }

  release(): void {
    this.#fillerBytes = 0;
  }

  /** Makes all directory entries durable, as if every directory had been synced. */
  makeNamesDurable(): void {
    for (const change of this.#unsyncedNames.splice(0)) makeDurable(change);
  }

  /**
   * Simulates power loss: some unsynced writes survive, and in-flight operations never complete. The process must
   * already be dead.
   *
   * @param survival defaults to a random choice for the directory changes and for each file
   */
  losePower(survival?: Survival): void {
    this.#epoch++;
    this.#stalledUntilMs = 0;
    this.#engineStalledUntilMs = 0;
    this.#crashNames(survival ?? this.random.pick(SURVIVALS));
    const survivors = new Set<Node>();
    const settle = (directory: Directory): void => {
      directory.entries.clear();
      for (const [name, node] of directory.durable) {
        directory.entries.set(name, node);
        if (survivors.has(node)) continue;
        survivors.add(node);
        if (node instanceof Directory) {
          node.rows?.crash(this.random);
          settle(node);
        } else node.crash(survival ?? this.random.pick(SURVIVALS), this.random);
      }
    };
    settle(this.#root);
  }

  /** Simulates a process crash: all data that reached the kernel survives, including the engine's. */
  loseProcess(): void {
    this.#stalledUntilMs = 0;
    this.#engineStalledUntilMs = 0;
    const visit = (directory: Directory): void => {
      directory.rows?.crash(this.random);
      for (const node of directory.entries.values()) if (node instanceof Directory) visit(node);
    };
    visit(this.#root);
  }

  /** Replaces the disk with an empty one. */
  wipe(): void {
    this.#root = new Directory();
    this.#unsyncedNames = [];
    this.#epoch++;
    this.#fillerBytes = 0;
  }

  /** Takes a volume snapshot. */
  image(): Directory {
    return copyOf(this.#root);
  }

  /** Replaces the disk's content with a volume snapshot. The process must already be dead. */
  restore(image: Directory): void {
    this.wipe();
    this.#root = copyOf(image);
  }

  #delayMs(operation: DiskOperation): number {
    const isSync = operation === 'sync' || operation === 'syncDirectory' || operation === 'engineFlush';
    const usualMs = isSync ? this.settings.syncLatencyMs : this.settings.latencyMs;
    const slowness = this.random.chance(this.settings.slowChance) ? 10 : 1;
    const isEngines = operation === 'engineWrite' || operation === 'engineFlush';
    const stalledUntilMs = isEngines
      ? Math.max(this.#stalledUntilMs, this.#engineStalledUntilMs)
      : this.#stalledUntilMs;
    const stallMs = Math.max(0, stalledUntilMs - this.scheduler.nowMs);
    const readDelayMs = operation === 'engineRead' ? this.engineReadDelayMs() : 0;
    return stallMs + readDelayMs + (isSync ? this.extraSyncMs : 0) + usualMs * slowness * this.random.between(0.3, 2);
  }

  #handle(life: Life, path: string, file: SimulatedFile, isWritable: boolean): DiskFile {
    let isOpen = true;
    const perform = <T>(operation: DiskOperation, effect: () => T): Promise<T> =>
      this.perform(life, operation, path, () => {
        if (!isOpen) throw diskError('EBADF', path);
        return effect();
      });
    const mustBeWritable = (): void => {
      if (!isWritable) throw diskError('EBADF', path);
    };
    return {
      write: (chunks, position) =>
        perform('write', () => {
          mustBeWritable();
          // Copy the data, because the caller may reuse its buffers.
          const data = Buffer.concat(chunks);
          this.#reserve(path, Math.max(0, position + data.length - file.size));
          file.write(position, data);
        }),
      read: (position, length) => perform('read', () => file.read(position, length)),
      sync: () =>
        this.performSync(life, 'sync', path, () => {
          if (!isOpen) throw diskError('EBADF', path);
          const mark = file.mark();
          return { finish: () => file.sync(mark), fail: () => file.failSync(mark) };
        }),
      async writeDurably(chunks, position) {
        await this.write(chunks, position);
        await this.sync();
      },
      truncate: (size) =>
        perform('truncate', () => {
          mustBeWritable();
          this.#reserve(path, Math.max(0, size - file.size));
          file.truncate(size);
        }),
      size: () => perform('open', () => file.size),
      close: async () => {
        if (!isOpen) return;
        await perform('open', () => {
          isOpen = false;
        });
      },
    };
  }

  #reserve(path: string, moreBytes: number): void {
    if (moreBytes > 0 && moreBytes > this.freeBytes()) throw diskError('ENOSPC', path);
  }

  #create(path: string): SimulatedFile {
    const place = this.#parentOf(path);
    if (place.directory.entries.has(place.name)) throw diskError('EEXIST', path);
    this.#reserve(path, 1);
    const node = new SimulatedFile();
    this.#change([{ ...place, node }]);
    return node;
  }

  #rename(from: string, to: string): void {
    const source = this.#parentOf(from);
    const node = source.directory.entries.get(source.name);
    if (node === undefined) throw diskError('ENOENT', from);
    const target = this.#parentOf(to);
    const replaced = target.directory.entries.get(target.name);
    if (replaced instanceof Directory && replaced.entries.size > 0) throw diskError('ENOTEMPTY', to);
    this.#change([
      { ...source, node: null },
      { ...target, node },
    ]);
  }

  #removeDirectory(path: string): void {
    const place = this.#parentOf(path, 'IfPresent');
    if (place?.directory.entries.get(place.name) instanceof Directory) this.#change([{ ...place, node: null }]);
  }

  #change(change: NameChange): void {
    for (const { directory, name, node } of change) bind(directory.entries, name, node);
    this.#unsyncedNames.push(change);
  }

  #syncNames(covered: ReadonlySet<NameChange>): void {
    for (const change of this.#unsyncedNames) if (covered.has(change)) makeDurable(change);
    this.#unsyncedNames = this.#unsyncedNames.filter((change) => !covered.has(change));
  }

  /** A directory change survives only if all earlier changes to the same names do. */
  #crashNames(survival: Survival): void {
    const changes = this.#unsyncedNames;
    const prefix = this.random.integer(0, changes.length);
    const lostEdits: NameChange[number][] = [];
    for (const [at, change] of changes.entries()) {
      const isWanted =
        survival === 'All' ||
        (survival === 'Prefix' && at < prefix) ||
        (survival === 'Sectors' && this.random.chance(0.5));
      const dependsOnLost = change.some((edit) =>
        lostEdits.some((other) => other.directory === edit.directory && other.name === edit.name),
      );
      const isKept = isWanted && !dependsOnLost;
      this.onNote(
        `${isKept ? 'kept' : 'lost'} ${change.map(({ name, node }) => `${node === null ? '-' : '+'}${name}`)}`,
      );
      if (isKept) makeDurable(change);
      else lostEdits.push(...change);
    }
    this.#unsyncedNames = [];
  }

  #file(path: string): SimulatedFile {
    const { directory, name } = this.#parentOf(path);
    const node = directory.entries.get(name);
    if (!(node instanceof SimulatedFile)) throw diskError(node === undefined ? 'ENOENT' : 'EISDIR', path);
    return node;
  }

  #directory(path: string): Directory {
    let directory = this.#root;
    for (const name of parts(path)) {
      const next = directory.entries.get(name);
      if (!(next instanceof Directory)) throw diskError(next === undefined ? 'ENOENT' : 'ENOTDIR', path);
      directory = next;
    }
    return directory;
  }

  #parentOf(path: string): { directory: Directory; name: string };
  #parentOf(path: string, ifPresent: 'IfPresent'): { directory: Directory; name: string } | null;
  #parentOf(path: string, ifPresent?: 'IfPresent'): { directory: Directory; name: string } | null {
    const names = parts(path);
    const name = names.pop();
    if (name === undefined) throw diskError('EINVAL', path);
    try {
      return { directory: this.#directory(`/${names.join('/')}`), name };
    } catch (error) {
      if (ifPresent) return null;
      throw error;
    }
  }
}

const CHANGES_NAMES: ReadonlySet<DiskOperation> = new Set([
  'create',
  'rename',
  'remove',
  'removeDirectory',
  'makeDirectory',
  'engineOpen',
]);

/** Losing nothing or everything finds as many bugs as partial loss does. */
export const SURVIVALS: readonly Survival[] = ['None', 'All', 'Prefix', 'Sectors'];

function copyOf(directory: Directory): Directory {
  const copy = new Directory();
  copy.rows = directory.rows?.copy() ?? null;
  for (const [name, node] of directory.entries) {
    const child = node instanceof Directory ? copyOf(node) : node.copy();
    copy.entries.set(name, child);
    copy.durable.set(name, child);
  }
  return copy;
}

function makeDurable(change: NameChange): void {
  for (const { directory, name, node } of change) bind(directory.durable, name, node);
}

function bind(names: Map<string, Node>, name: string, node: Node | null): void {
  if (node === null) names.delete(name);
  else names.set(name, node);
}

function bytesUnder(directory: Directory): number {
  let sum = directory.rows?.sizeBytes ?? 0;
  for (const node of directory.entries.values()) sum += node instanceof Directory ? bytesUnder(node) : node.size;
  return sum;
}

function parts(path: string): string[] {
  return path.split('/').filter((name) => name !== '');
}

function diskError(code: string, path: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: simulated disk, ${path}`), { code });
}
