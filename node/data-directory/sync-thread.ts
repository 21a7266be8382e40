/**
 * A thread that writes and syncs small batches of the Raft log. Two round trips through libuv's thread pool cost more
 * than the write itself on a fast disk, and a system call on the main thread would freeze the process if the disk hung.
 * This thread is reached through shared memory, so the main thread can wait for it cheaply, and can stop waiting.
 */
import { getSystemErrorMessage, getSystemErrorName } from 'node:util';
import { Worker } from 'node:worker_threads';
import { SyncPolicy } from './sync-policy.ts';

const MAX_WRITE_BYTES = 128 << 10;
/** After this time, the event loop continues, and the write completes asynchronously. */
const MAX_BLOCKING_MS = 20;

const State = { Starting: 0, Idle: 1, Writing: 2, Finished: 3 } as const;

type SharedMemory = {
  readonly state: Int32Array;
  /** The file descriptor, the length and the position. */
  readonly job: Float64Array;
  readonly data: Uint8Array;
  /** libuv's error number, or 0 for success. */
  readonly errno: Int32Array;
};

export class SyncThread {
  readonly #policy = new SyncPolicy();
  readonly #worker: Worker;
  readonly #shared: SharedMemory = {
    state: new Int32Array(new SharedArrayBuffer(4)),
    job: new Float64Array(new SharedArrayBuffer(3 * 8)),
    data: new Uint8Array(new SharedArrayBuffer(MAX_WRITE_BYTES)),
    errno: new Int32Array(new SharedArrayBuffer(4)),
  };

  /** Returns null if the process may not start another thread. */
  static start(): SyncThread | null {
    try {
      return new SyncThread();
    } catch {
      return null;
    }
  }

  private constructor() {
    // A module file, or the flags of this process, would load several more megabytes into the thread.
    this.#worker = new Worker(`(${serveWrites})(...require('node:worker_threads').workerData)`, {
      eval: true,
      workerData: [this.#shared, State],
      execArgv: [],
      env: {},
    });
    this.#worker.on('error', (error) => {
      // A thread that cannot start accepts no writes, so they keep using the thread pool.
      if (this.#state !== State.Starting) throw error;
    });
    this.#worker.unref();
  }

  /** Writes and syncs the chunks. Returns null if they are too large, or if the thread is starting or busy. */
  tryWrite(fd: number, chunks: readonly Uint8Array[], position: number): Promise<void> | null {
    if (this.#state !== State.Idle) return null;
    const { state, job, data } = this.#shared;
    let length = 0;
    for (const chunk of chunks) {
      if (length + chunk.length > data.length) return null;
      data.set(chunk, length);
      length += chunk.length;
    }
    job.set([fd, length, position]);
    Atomics.store(state, 0, State.Writing);
    Atomics.notify(state, 0);
    return this.#finish();
  }

  get #state(): number {
    return Atomics.load(this.#shared.state, 0);
  }

  async #finish(): Promise<void> {
    const { state, errno } = this.#shared;
    if (this.#policy.shouldBlockNext()) {
      const startedMs = performance.now();
      Atomics.wait(state, 0, State.Writing, MAX_BLOCKING_MS);
      this.#policy.recordBlocking(performance.now() - startedMs);
    }
    // Only the state proves completion, because the notification of the previous write can arrive late.
    while (this.#state === State.Writing) {
      // `waitAsync` alone does not keep the process alive.
      this.#worker.ref();
      await Atomics.waitAsync(state, 0, State.Writing).value;
      this.#worker.unref();
    }
    Atomics.store(state, 0, State.Idle);
    if (errno[0] !== 0) throw systemError(errno[0]!);
  }
}

function systemError(errno: number): NodeJS.ErrnoException {
  const code = getSystemErrorName(errno);
  const syscall = 'write or fdatasync';
  return Object.assign(new Error(`${code}: ${getSystemErrorMessage(errno)}, ${syscall}`), { code, errno, syscall });
}

/** The thread evaluates this function's source text, so it must not use anything else in this file. */
function serveWrites({ state, job, data, errno }: SharedMemory, states: typeof State): never {
  const { fdatasyncSync, writeSync } = process.getBuiltinModule('node:fs');
  const EIO = -5;
  Atomics.store(state, 0, states.Idle);
  for (;;) {
    const seen = Atomics.load(state, 0);
    if (seen !== states.Writing) {
      Atomics.wait(state, 0, seen);
      continue;
    }
    const fd = job[0]!;
    const length = job[1]!;
    try {
      for (let offset = 0; offset < length;) {
        const writtenBytes = writeSync(fd, data, offset, length - offset, job[2]! + offset);
        if (writtenBytes === 0) throw new Error('the disk accepted 0 bytes');
        offset += writtenBytes;
      }
      fdatasyncSync(fd);
      errno[0] = 0;
    } catch (error) {
      errno[0] = (error as NodeJS.ErrnoException).errno || EIO;
    }
    Atomics.store(state, 0, states.Finished);
    Atomics.notify(state, 0);
  }
}
