/**
 * Runs the simulation's disk without simulated time, for storage tests. The machine can crash before any operation;
 * the operations of a crashed machine never complete.
 */
import { posix } from 'node:path';
import type { Disk } from '../../node/data-directory/disk.ts';
import { SimulatedDisk } from '../simulation/machine/disk.ts';
import type { SimulatedFile, Survival } from '../simulation/machine/file.ts';
import { Life } from '../simulation/machine/life.ts';
import { Random } from '../simulation/random.ts';
import { type ScheduledEvent, Scheduler } from '../simulation/scheduler.ts';

/** Runs each event as a microtask, so that a test can simply await disk operations. */
class ImmediateScheduler extends Scheduler {
  override after(_delayMs: number, run: () => void): ScheduledEvent {
    const event: ScheduledEvent = { timeMs: 0, sequence: 0, run };
    queueMicrotask(() => event.run?.());
    return event;
  }
}

export class FaultyDisk {
  /** The number of operations so far. */
  operations = 0;
  /** While true, syncing a file fails with EIO. */
  failsSyncs = false;
  readonly #disk: SimulatedDisk;
  #life: Life | null = null;

  /** The disk starts with one durable, empty directory: `/data`. The seed selects what a power loss keeps. */
  constructor(seed = 0) {
    const settings = { latencyMs: 0, syncLatencyMs: 0, slowChance: 0, capacityBytes: 2 ** 40 };
    this.#disk = new SimulatedDisk(new ImmediateScheduler(), new Random(String(seed)), settings);
    this.#disk.mustFail = (operation) => operation === 'sync' && this.failsSyncs;
    this.#disk.directoryAt('/data');
    this.#disk.makeNamesDurable();
  }

  /** Starts a process, which replaces the previous one. It crashes after `operations`, and `died` then resolves. */
  boot(operations: number = Number.POSITIVE_INFINITY): { readonly disk: Disk; readonly died: Promise<'Died'> } {
    this.#life?.kill();
    const life = new Life(this.#disk.scheduler);
    this.#life = life;
    const crashAt = this.operations + operations;
    const { promise: died, resolve } = Promise.withResolvers<'Died'>();
    this.#disk.watcher = (moment) => {
      if (moment === 'After') return;
      if (this.operations >= crashAt) {
        life.kill();
        resolve('Died');
        return;
      }
      this.operations++;
    };
    return { disk: this.#disk.mount(life), died };
  }

  /** Kills the process. `survival` selects how much of the unsynced data and directory changes is kept. */
  losePower(survival: Survival): void {
    this.#life?.kill();
    this.#disk.losePower(survival);
  }

  setFreeBytes(freeBytes: number): void {
    this.#disk.fillUntil(freeBytes);
  }

  files(): string[] {
    return [...this.#disk.files().keys()].sort();
  }

  content(path: string): Buffer {
    const file = this.#file(path);
    return file.read(0, file.size);
  }

  /** Durably replaces the content of a file, as another program would. */
  setContent(path: string, content: Buffer): void {
    const file = this.#file(path);
    file.truncate(0);
    file.write(0, content);
    file.sync(file.mark());
  }

  /** Durably removes a file or directory, as another program would. */
  remove(path: string): void {
    const { entries, durable } = this.#disk.directoryAt(posix.dirname(path));
    for (const names of [entries, durable]) names.delete(posix.basename(path));
  }

  #file(path: string): SimulatedFile {
    const file = this.#disk.files().get(path);
    if (file === undefined) throw new Error(`the simulated disk has no file ${path}`);
    return file;
  }
}
