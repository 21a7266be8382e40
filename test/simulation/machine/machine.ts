/**
 * One simulated machine: a disk, clocks and an address that last, and the member's process on it, which does not.
 * The process is the production code from the driver down; only what it stands on is simulated.
 */

import { LocalMember } from '../../../node/server/member.ts';
import type { Observer } from '../../../node/server/observer.ts';
import { describeState, initializeState } from '../../../node/server/stored-state.ts';
import { openDataDirectory } from '../../../node/storage/data-directory.ts';
import type { DataDirectory } from '../../../node/storage/types.ts';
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
import type { SimulatedNetwork } from './network.ts';
import { observedDirectory } from './observed-directory.ts';

export type ProcessState = {
  readonly life: Life;
  readonly number: number;
  member: LocalMember | null;
  directory: DataDirectory | null;
  /** Index of the membership that the process began with. */
  firstConfigIndex: number | null;
  /** How many batches of the engine were looked at. */
  seenWriteCount: number;
  /** The store that was looked at. */
  seenStore: Store | null;
};

/** Told what a machine does, when it does it. */
export type MachineObserver = {
  /** A process has read its folder, before it acts on it. */
  opened(machine: Machine, directory: DataDirectory): void;
  started(machine: Machine, member: LocalMember): void;
  appending(machine: Machine, entries: readonly MirroredEntry[]): void;
  /** The machine's process is about to end in the middle of a step. */
  dying(machine: Machine): void;
  endedItself(machine: Machine, error: unknown): void;
  /** Makes the observer that the member itself reports to. */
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
  #processCount = 0;
  mirror: LogMirror = new LogMirror();
  #received = new Map<string, ReceivedState>();
  /** The id that the machine last had in the cluster. */
  lastMemberId: number | null = null;
  /** The cluster that the machine last belonged to, by its disk. */
  clusterId: string | null = null;
  /** The state that the machine was told to make a new cluster of, and that one's id. */
  inheritedLog: (InheritedLog & { readonly clusterId: string }) | null = null;
  /** Whether the machine comes back from a cluster that was given up: nobody has emptied its disk yet. */
  isLeftOver = false;
  /** The incarnation that it last told anyone: it must not change while the disk stays. */
  incarnation: string | null = null;
  /** Whether the disk has bits that the member cannot know to be wrong until it reads them. */
  isDamaged = false;
  /** Whether the disk was told to run full or to fail a sync. */
  mayDiskFail = false;
  /** Whether the machine may run. If not, its supervisor has given up, or it is not wanted yet. */
  mayRun = true;

  constructor(world: World, plan: Plan, network: SimulatedNetwork, observer: MachineObserver, name: string) {
    this.#world = world;
    this.#plan = plan;
    this.#network = network;
    this.#observer = observer;
    this.name = name;
    this.address = `${name}:2380`;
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

  /** The member in the running process; null while that is starting, or not there. */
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
      firstConfigIndex: null,
      seenWriteCount: -1,
      seenStore: null,
    };
    this.#process = process;
    this.#note(`starts process ${process.number}`);
    const random = this.#random.fork(`process ${process.number}`);
    const onFatal = (error: unknown): void => this.#ended(process, error);
    LocalMember.start({
      options: memberOptions(this.#plan, this.name, this.address),
      openDirectory: () => this.#openDirectory(process, random.fork('folder')),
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

  /** Ends the process by kill -9: the kernel goes on. */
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

  /** Stops the member as SIGTERM does; the process then ends. */
  async stop(): Promise<void> {
    const process = this.#process;
    if (process?.member == null) return;
    this.#note('is told to stop');
    await process.member.stop();
    if (this.#process === process) this.kill();
  }

  /** Opens the folder for a tool that reads and writes it while no member runs. */
  openDirectory(life: Life, random: Random): Promise<DataDirectory> {
    return openDataDirectory({
      disk: this.disk.mount(life),
      directory: DATA_DIRECTORY,
      openEngine: async (path) => {
        const engine = await openModelEngine(this.disk, life, path, isInCommon);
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

  /** Turns the machine off, and gives it a new empty disk. */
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

  async #openDirectory(process: ProcessState, random: Random): Promise<DataDirectory> {
    const directory = await this.openDirectory(process.life, random);
    this.#observer.opened(this, directory);
    process.directory = observedDirectory(directory, this.mirror, this.#received, {
      appending: (entries) => this.#observer.appending(this, entries),
      recovering: ({ clusterId }, tail) => {
        this.#world.check(clusterId !== this.clusterId, () => `${this.name} begins a second cluster ${clusterId}`);
        if (tail.length > 0) this.#world.count('a tail is taken over');
        this.inheritedLog = { clusterId, ...this.mirror.takingOver(tail) };
      },
    });
    return process.directory;
  }

  #ended(process: ProcessState, error: unknown): void {
    if (this.#process !== process) return;
    const message = error instanceof Error ? error.message : String(error);
    this.#note(`ends itself: ${message}`);
    this.#observer.endedItself(this, error);
    this.kill();
  }

  #die(how: string): ProcessState | null {
    const process = this.#process;
    if (process === null) return null;
    // The observer looks before the end: an answer may have left in this very step.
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

/** Whether a row must be the same on all members. History and its times are not: each clears them away at its own pace. */
function isInCommon(rowKey: string): boolean {
  return !'chit'.includes(rowKey[0]!) && rowKey !== 'mcompaction';
}

export const DATA_DIRECTORY = '/var/lib/quorate';
