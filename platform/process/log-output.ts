/**
 * Writes log lines asynchronously, because a slow pipe reader would otherwise block heartbeats or the
 * operator's lease renewal. Pino's own destination is asynchronous too, but its final synchronous write retries forever
 * if the reader has stopped, so the process never exits.
 */
import { constants, readFileSync, write, writeSync } from 'node:fs';
import type { LogLevel } from '../runtime/log.ts';
import { isJournal, withPriority } from './journal.ts';

const STANDARD_ERROR = 2;
/** Maximum size of the buffered lines. Further lines are dropped until the reader catches up. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;
/** Retry delay when the kernel's buffer is full. */
const RETRY_MS = 10;
/** How long an exiting process waits for a stalled reader, if the descriptor is nonblocking. */
const MAX_FLUSH_MS = 1000;

const NEWLINE = 0x0a;

/** Consecutive lines that an output has lost. */
type Gap = { readonly count: number; readonly reason: string };

export type Destination = {
  write(lines: string, level: LogLevel): void;
  flushSync?(): void;
  /** Resolves when no write is running, or after a timeout. A following `flushSync` then keeps the order of the lines. */
  idle?(): Promise<void>;
  /** The listener is called when an output works again after it has lost lines. */
  onGap?(listener: (gap: Gap) => void): void;
};

/** A destination that writes every line to each of the file descriptors. */
export function logOutputs(descriptors: readonly number[] = [STANDARD_ERROR]): Destination {
  // Node.js makes a pipe or socket nonblocking when it creates the stream.
  if (descriptors.includes(STANDARD_ERROR)) void process.stderr;
  const outputs = descriptors.map((descriptor) => new LogOutput(descriptor));
  return {
    write: (lines, level) => {
      for (const output of outputs) output.write(lines, level);
    },
    flushSync: () => {
      for (const output of outputs) output.flushSync();
    },
    idle: async () => {
      await Promise.all(outputs.map((output) => output.idle()));
    },
    onGap: (listener) => {
      for (const output of outputs) output.reportGap = listener;
    },
  };
}

class LogOutput {
  reportGap: (gap: Gap) => void = () => {};
  readonly #descriptor: number;
  readonly #isJournal: boolean;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #isWriting = false;
  #onIdle: () => void = () => {};
  #gap: Gap | null = null;
  /** Where the written output ends. A line is torn if its rest was dropped. */
  #end: 'LineEnd' | 'MidLine' | 'TornLine' = 'LineEnd';

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
    this.#isJournal = isJournal(descriptor);
  }

  write(lines: string, level: LogLevel): void {
    if (this.#waitingBytes + lines.length > MAX_WAITING_BYTES) return this.#widenGap(1, 'the output is too slow');
    this.#wait(Buffer.from(this.#isJournal ? withPriority(level, lines) : lines));
    if (this.#isWriting) return;
    this.#isWriting = true;
    // Batch the lines of one event loop iteration. If the process exits first, `flushSync` writes them.
    setImmediate(() => this.#writeWaiting());
  }

  async idle(): Promise<void> {
    if (!this.#isWriting) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onIdle = resolve;
    const timer = setTimeout(resolve, MAX_FLUSH_MS);
    await promise;
    clearTimeout(timer);
  }

  /** Writes the buffered lines synchronously, unless the reader has stopped. */
  flushSync(): void {
    const deadlineMs = performance.now() + MAX_FLUSH_MS;
    while (this.#waitingBytes > 0) {
      const bytes = this.#take();
      try {
        this.#advance(bytes, writeSync(this.#descriptor, bytes));
      } catch (error) {
        if (!isFull(error) || performance.now() > deadlineMs) return this.#drop(bytes, error as Error);
        this.#wait(bytes, 'First');
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
      }
    }
  }

  #writeWaiting(): void {
    const bytes = this.#take();
    if (bytes.length === 0) {
      this.#isWriting = false;
      this.#onIdle();
    } else if (isNonblocking(this.#descriptor)) this.#writeDirectly(bytes);
    else write(this.#descriptor, bytes, (error, written) => this.#wrote(bytes, error, written));
  }

  /** Bypasses libuv's thread pool. A hung disk can occupy all of its threads, and the log must still report that. */
  #writeDirectly(bytes: Buffer): void {
    try {
      this.#wrote(bytes, null, writeSync(this.#descriptor, bytes));
    } catch (error) {
      this.#wrote(bytes, error as Error, 0);
    }
  }

  #wrote(bytes: Buffer, error: Error | null, written: number): void {
    if (error !== null && isFull(error)) {
      this.#wait(bytes, 'First');
      // The timer must not keep an otherwise idle process alive. At exit, the remaining lines are flushed with a timeout.
      setTimeout(() => this.#writeWaiting(), RETRY_MS).unref();
      return;
    }
    if (error === null) this.#advance(bytes, written);
    else this.#drop(bytes, error);
    this.#writeWaiting();
  }

  #advance(bytes: Buffer, written: number): void {
    if (written > 0) this.#end = bytes[written - 1] === NEWLINE ? 'LineEnd' : 'MidLine';
    if (written < bytes.length) return this.#wait(bytes.subarray(written), 'First');
    const gap = this.#gap;
    // In a full buffer, the report would be dropped too.
    if (gap === null || this.#waitingBytes > MAX_WAITING_BYTES / 2) return;
    this.#gap = null;
    this.reportGap(gap);
  }

  /** The next line tries again, because the cause, such as a full disk, may have ended. */
  #drop(bytes: Buffer, { message }: Error): void {
    let count = 0;
    for (let at = bytes.indexOf(NEWLINE, 1); at >= 0; at = bytes.indexOf(NEWLINE, at + 1)) count += 1;
    this.#widenGap(count, message);
    if (this.#end === 'MidLine') this.#end = 'TornLine';
  }

  #widenGap(count: number, reason: string): void {
    this.#gap = { count: (this.#gap?.count ?? 0) + count, reason };
  }

  #wait(bytes: Buffer, place: 'First' | 'Last' = 'Last'): void {
    if (place === 'First') this.#waiting.unshift(bytes);
    else this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
  }

  #take(): Buffer {
    if (this.#end === 'TornLine' && this.#waitingBytes > 0 && this.#waiting[0]![0] !== NEWLINE) {
      this.#waiting.unshift(Buffer.of(NEWLINE));
    }
    const bytes = Buffer.concat(this.#waiting);
    this.#waiting = [];
    this.#waitingBytes = 0;
    return bytes;
  }
}

/** Not cached, because any process that shares the pipe can change the flag. */
function isNonblocking(descriptor: number): boolean {
  try {
    const flags = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[1] ?? '0';
    return (Number.parseInt(flags, 8) & constants.O_NONBLOCK) !== 0;
  } catch {
    return false;
  }
}

function isFull(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EAGAIN';
}
