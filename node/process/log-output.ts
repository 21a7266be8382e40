/**
 * Writes log lines asynchronously, because a slow pipe reader would otherwise block heartbeats or the
 * operator's lease renewal. Pino's own destination is asynchronous too, but its final synchronous write retries forever
 * if the reader has stopped, so the process never exits.
 */
import { constants, readFileSync, write, writeSync } from 'node:fs';

const STANDARD_ERROR = 2;
/** Maximum size of the buffered lines. Further lines are dropped until the reader catches up. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;
/** Retry delay when the kernel's buffer is full. */
const RETRY_MS = 10;
/** How long an exiting process waits for a stalled reader, if the descriptor is nonblocking. */
const MAX_FLUSH_MS = 1000;

type Destination = { write(lines: string): void; flushSync(): void };

/** A destination that writes every line to each of the file descriptors. */
export function logOutputs(descriptors: readonly number[] = [STANDARD_ERROR]): Destination {
  // Node.js makes a pipe or socket nonblocking when it creates the stream.
  if (descriptors.includes(STANDARD_ERROR)) void process.stderr;
  const outputs = descriptors.map((descriptor) => new LogOutput(descriptor));
  return {
    write: (lines) => {
      for (const output of outputs) output.write(lines);
    },
    flushSync: () => {
      for (const output of outputs) output.flushSync();
    },
  };
}

class LogOutput {
  readonly #descriptor: number;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #isWriting = false;
  #isClosed = false;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  write(lines: string): void {
    if (this.#isClosed || this.#waitingBytes + lines.length > MAX_WAITING_BYTES) return;
    this.#wait(Buffer.from(lines));
    if (this.#isWriting) return;
    this.#isWriting = true;
    // Batch the lines of one event loop iteration. If the process exits first, `flushSync` writes them.
    setImmediate(() => this.#writeWaiting());
  }

  /** Writes the buffered lines synchronously, unless the reader has stopped. */
  flushSync(): void {
    let bytes = this.#take();
    const deadlineMs = performance.now() + MAX_FLUSH_MS;
    while (bytes.length > 0 && !this.#isClosed) {
      try {
        bytes = bytes.subarray(writeSync(this.#descriptor, bytes));
      } catch (error) {
        if (!isFull(error) || performance.now() > deadlineMs) this.#isClosed = true;
        else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
      }
    }
  }

  #writeWaiting(): void {
    const bytes = this.#take();
    if (bytes.length === 0 || this.#isClosed) this.#isWriting = false;
    else if (isNonblocking(this.#descriptor)) this.#writeDirectly(bytes);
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
    if (error !== null && !isFull(error)) {
      this.#isClosed = true;
      return;
    }
    const rest = error === null ? bytes.subarray(written) : bytes;
    if (rest.length > 0) this.#wait(rest, 'First');
    // The timer must not keep an otherwise idle process alive. At exit, the remaining lines are flushed with a timeout.
    if (error === null) this.#writeWaiting();
    else setTimeout(() => this.#writeWaiting(), RETRY_MS).unref();
  }

  #wait(bytes: Buffer, place: 'First' | 'Last' = 'Last'): void {
    if (place === 'First') this.#waiting.unshift(bytes);
    else this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
  }

  #take(): Buffer {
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
