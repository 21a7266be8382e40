/** A running etcd or `quorate etcd` that logs to a file. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { endProcess } from '../../harness/end-process.ts';
import type { CommandLine } from '../../harness/member-commands.ts';

export class ServerProcess {
  readonly #child: ChildProcess;
  readonly #logPath: string;

  constructor([program, ...args]: CommandLine, logPath: string) {
    const log = openSync(logPath, 'a');
    this.#child = spawn(program, args, { stdio: ['ignore', log, log] });
    closeSync(log);
    this.#logPath = logPath;
  }

  get hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  log(): string {
    return readFileSync(this.#logPath, 'utf8');
  }

  kill(): Promise<void> {
    return endProcess(this.#child);
  }
}
