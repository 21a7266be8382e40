/** Finds the errors that members have contained. A member survives them, so only its log shows the bug. */
import { existsSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

const EVENT = '"event":"client_connection_failed"';

export class ContainedErrors {
  readonly #files = new Set<string>();
  readonly #found = new Set<string>();
  #takenCount = 0;

  watchFile(path: string): void {
    this.#files.add(path);
  }

  /** Also copies the log to this process's standard error. */
  watchPipe(pipe: Readable): void {
    createInterface({ input: pipe }).on('line', (line) => {
      process.stderr.write(`${line}\n`);
      this.#scan(line);
    });
    // A wrapper's orphaned child may keep the pipe open.
    (pipe as Socket).unref();
  }

  /** Returns the log lines that no earlier call has returned. */
  take(): string[] {
    for (const path of this.#files) {
      if (existsSync(path)) for (const line of readFileSync(path, 'utf8').split('\n')) this.#scan(line);
    }
    const lines = [...this.#found].slice(this.#takenCount);
    this.#takenCount = this.#found.size;
    return lines;
  }

  #scan(line: string): void {
    if (line.includes(EVENT)) this.#found.add(line);
  }
}
