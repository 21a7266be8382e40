/**
 * One simulated machine. Its disk, clocks and address outlive the member process. The process runs production code from
 * the driver down; only its environment is simulated.
 */

import { openDataDirectory } from '../../../node/data-directory/data-directory.ts';
import { DIRECTORY_FORMAT, type DirectoryRecord, RECORD_NAME } from '../../../node/data-directory/directory-record.ts';
import { decodeRecord } from '../../../node/data-directory/record-file.ts';
import type { DataDirectory } from '../../../node/data-directory/types.ts';
import type { Observer } from '../../../node/server/api/observer.ts';
import { LocalMember } from '../../../node/server/member.ts';
import { describeState, initializeState } from '../../../node/server/state/stored-state.ts';
import type { Engine } from '../../../node/store/engine/engine.ts';
import type { Store } from '../../../node/store/store.ts';
import { type InheritedLog, LogMirror, type MirroredEntry, type ReceivedState } from '../checkers/log-mirror.ts';
import type { Plan } from '../plan.ts';
import type { Random } from '../random.ts';
import type { World } from '../world.ts';
import { processClock, SkewedTime } from './clock.ts';
import { SimulatedDisk } from './disk.ts';
import { openModelEngine } from './engine.ts';
import { modelEngineFiles, takeInFiles } from './engine-files.ts';
import { Life } from './life.ts';
import { memberOptions } from './member-options.ts';
import type { ModelRows } from './model-rows.ts';
import type { SimulatedNetwork } from './network.ts';
import { observedDirectory } from './observed-directory.ts';

export type ProcessState = {
  readonly life: Life;
  readonly number: number;
  member: LocalMember | null;
  directory: DataDirectory | null;
  /** A real process fails its probes from SIGTERM on, whatever its member reports. */
  isDraining: boolean;
  /** The index of the membership that the process started with. */
  firstConfigIndex: number | null;
  /** The number of engine batches already checked. */
  seenWriteCount: number;
  /** The store that was last checked. */
  seenStore: Store | null;
  /** The number of keys that were checked in the store's memory. */
  checkedKeyCount: number;
};

/** Receives a machine's events as they happen. */
export type MachineObserver = {
  /** Called after a process has read its data directory and before it uses the contents. */
  opened(machine: Machine, directory: DataDirectory): void;
  started(machine: Machine, member: LocalMember): void;
  appending(machine: Machine, entries: readonly MirroredEntry[]): void;
  /** Called just before the machine's process dies in the middle of a step. */
  dying(machine: Machine): void;
  endedItself(machine: Machine, error: unknown): void;
  /** Creates the observer that the member itself reports to. */
  memberObserver(machine: Machine): Observer;
};

export class Machine {
  readonly name: string;
  readonly address: string;
  readonly disk: SimulatedDisk;
  readonly time: SkewedTime;
  readonly #world: World;
  readonly #plan: Plan;
  readonly #network: SimulatedNetwork;
  readonly #observer: MachineObserver;
  readonly #random: Random;
  #process: ProcessState | null = null;
  readonly #rows = new WeakMap<Engine, ModelRows>();
  #processCount = 0;
  mirror: LogMirror = new LogMirror();
  #received = new Map<string, ReceivedState>();
  /** The machine's most recent member ID. */
  lastMemberId: number | null = null;
  /** The cluster that the machine last belonged to, according to its disk. */
  clusterId: string | null = null;
  /** The log from which the machine was told to recover, and the new cluster's ID. */
  inheritedLog: (InheritedLog & { readonly clusterId: string }) | null = null;
  /** Whether the machine still has the data of an abandoned cluster. */
  isLeftOver = false;
  /** The last incarnation that the machine reported. It must not change unless the disk is wiped. */
  incarnation: string | null = null;
  /** Whether the disk has corruption that the member detects only when it reads the data. */
  isDamaged = false;
  /** Whether a disk-full or fsync fault was injected. */
  mayDiskFail = false;
  /** False if the supervisor has given up on the machine, or the machine is not needed yet. */
  mayRun = true;

  constructor(
    world: World,
    plan: Plan,
    network: SimulatedNetwork,
    observer: MachineObserver,
    name: string,
    address: string = `${name}:2380`,
  ) {
    this.#world = world;
    this.#plan = plan;
    this.#network = network;
    this.#observer = observer;
    this.name = name;
    this.address = address;
    this.#random = world.random.fork(this.name);
    const skew = this.#random.fork('skew');
    const rate = 1 + skew.between(-plan.clockRateSpread, plan.clockRateSpread);
    this.time = new SkewedTime(world.scheduler, rate);
    this.disk = new SimulatedDisk(world.scheduler, this.#random.fork('disk'), plan.disk);
    this.disk.onNote = (what) => this.#note(what);
  }

  get process(): ProcessState | null {
    return this.#process;
  }

  /** The member in the running process; null if the process is starting or down. */
  get member(): LocalMember | null {
    return this.#process?.member ?? null;
  }

  get memberId(): number | null {
    return this.member?.replica?.id ?? null;
  }

  start(): void {
    if (this.#process !== null || !this.mayRun) return;
    const life = new Life(this.#world.scheduler);
    const process: ProcessState = {
      life,
      number: ++this.#processCount,
      member: null,
      directory: null,
      isDraining: false,
      firstConfigIndex: null,
      seenWriteCount: -1,
      seenStore: null,
      checkedKeyCount: 0,
    };
    this.#process = process;
    this.#note(`starts process ${process.number}`);
    const random = this.#random.fork(`process ${process.number}`);
    const thresholds = random.fork('thresholds').pick(this.#plan.localThresholds);
    const onFatal = (error: unknown): void => this.#ended(process, error);
    LocalMember.start({
      options: memberOptions(this.#plan, thresholds, this.name, this.address),
      openDirectory: () => this.#openDirectory(process, random.fork('folder'), thresholds.enginePageBytes),
      createNetwork: () => this.#network.join(life, this.address),
      clock: processClock(this.time, life, random.fork('clock')),
      random: () => random.unit(),
      observer: this.#observer.memberObserver(this),
      onFatal,
    }).then((member) => {
      if (!life.isAlive) return;
      process.member = member;
      this.#note(`is ${member.phase.state}`);
      this.#observer.started(this, member);
    }, onFatal);
  }

  /** Kills the process as `kill -9` does. The kernel keeps running. */
  kill(): void {
    const process = this.#die('killed');
    if (process === null) return;
    this.#network.loseProcess(this.address);
    this.disk.loseProcess();
  }

  losePower(): void {
    const process = this.#die('without power');
    if (process === null) return;
    this.#network.losePower(this.address);
    this.disk.losePower();
  }

  /** Stops the member as SIGTERM does, then ends the process. */
  async stop(): Promise<void> {
    const process = this.#process;
    if (process?.member == null) return;
    this.#note('is told to stop');
    process.isDraining = true;
    process.member.replica?.leadership.leaseTime.freeze();
    await process.member.stop();
    if (this.#process === process) this.kill();
  }

  /** Opens the data directory for an offline tool. */
  openDirectory(life: Life, random: Random, enginePageBytes?: number): Promise<DataDirectory> {
    return openDataDirectory({
      disk: this.disk.mount(life),
      directory: DATA_DIRECTORY,
      openEngine: async (path) => {
        const engine = await openModelEngine(this.disk, life, path, isInCommon, enginePageBytes);
        await takeInFiles(engine, this.disk, life, path);
        return engine;
      },
      engineFiles: modelEngineFiles(this.disk, life),
      initializeState,
      describeState,
      drawIncarnation: () => random.hex(32),
      maxLogSegmentBytes: this.#plan.maxLogSegmentBytes,
      maxLogArchiveBytes: this.#plan.maxLogArchiveBytes,
    });
  }

  /** The rows behind the directory's engine. The record on disk names their directory when the engine is new. */
  rowsOf(directory: DataDirectory | null): ModelRows | undefined {
    const engine = directory?.engine;
    if (engine == null) return undefined;
    if (!this.#rows.has(engine)) {
      const file = this.disk.files().get(`${DATA_DIRECTORY}/${RECORD_NAME}`)!;
      const { current } = decodeRecord(RECORD_NAME, file.read(0, file.size), DIRECTORY_FORMAT) as DirectoryRecord;
      this.#rows.set(engine, this.disk.directoryAt(`${DATA_DIRECTORY}/${current!.folder}`).rows!);
    }
    return this.#rows.get(engine);
  }

  /** Makes every read of one row of the running member fail. */
  damageRow(random: Random): void {
    const rows = this.rowsOf(this.#process!.directory)!;
    rows.damagedKey = random.pick(rows.current.keysIn('', '\xff'));
    this.isDamaged = true;
    this.#note(`has a damaged row ${JSON.stringify(rows.damagedKey)}`);
  }

  /** Powers off the machine and replaces its disk with an empty one. */
  wipe(): void {
    this.losePower();
    this.disk.wipe();
    this.mirror = new LogMirror();
    this.#received = new Map();
    this.incarnation = null;
    this.clusterId = null;
    this.inheritedLog = null;
    this.isLeftOver = false;
    this.isDamaged = false;
  }

  async #openDirectory(process: ProcessState, random: Random, enginePageBytes: number): Promise<DataDirectory> {
    const directory = await this.openDirectory(process.life, random, enginePageBytes);
    this.#observer.opened(this, directory);
    process.directory = observedDirectory(directory, this.mirror, this.#received, {
      appending: (entries) => this.#observer.appending(this, entries),
      recovering: ({ clusterId }, tail) => {
        this.#world.check(clusterId !== this.clusterId, () => `${this.name} begins a second cluster ${clusterId}`);
        if (tail.length > 0) this.#world.count('log tail inherited');
        this.inheritedLog = { clusterId, ...this.mirror.takingOver(tail) };
      },
    });
    return process.directory;
  }

  #ended(process: ProcessState, error: unknown): void {
    if (this.#process !== process) return;
    const message = error instanceof Error ? error.message : String(error);
    this.#note(`exits: ${message}`);
    this.#observer.endedItself(this, error);
    this.kill();
  }

  #die(how: string): ProcessState | null {
    const process = this.#process;
    if (process === null) return null;
    // Notify the observer first, because a response may have been sent in this step.
    this.#observer.dying(this);
    this.#note(`dies, ${how}`);
    this.#process = null;
    process.life.kill();
    return process;
  }

  #note(what: string): void {
    this.#world.trace.add(`${this.name} ${what}`);
  }
}

/**
 * Whether a row must be identical on all members. History and its timestamps may differ, because each member compacts
 * at its own pace.
 */
function isInCommon(rowKey: string): boolean {
  return !'chitu'.includes(rowKey[0]!) && rowKey !== 'mcompaction';
}

export const DATA_DIRECTORY = '/var/lib/quorate';
