/** Supervises the process of one member: starts it, restarts it after a crash, and stops it. */

import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, renameSync } from 'node:fs';
import { extname, join } from 'node:path';
import { backoffMs } from '../../platform/runtime/backoff.ts';
import { listChildMemberFlags, memberEnvironment } from '../memory-flags.ts';
import { endOfFile } from './end-of-file.ts';
import { exitReasonIn } from './exit-reason.ts';
import { HOST } from './free-ports.ts';
import type { PlannedMember } from './plan.ts';

export type MemberProcessEvents = {
  /**
   * Called when the process exits unexpectedly. `restartDelayMs` is null if the member's directory is gone, in which
   * case it is not restarted.
   */
  readonly onDeath: (name: string, how: string, restartDelayMs: number | null) => void;
};

/** The entry point: TypeScript in a checkout, JavaScript in an image or package. */
const MAIN = join(import.meta.dirname, `../main${extname(import.meta.filename)}`);
const BACKOFF = { minMs: 500, maxMs: 10_000 };
/** A process that ran this long is not in a crash loop. */
const STEADY_MS = 30_000;
/** How much of the log to read. This covers the lines that `exitReasonIn` searches. */
const LOG_TAIL_BYTES = 64 * 1024;
const QUOTED_LINES = 10;

export class MemberProcess {
  readonly plan: PlannedMember;
  readonly logFile: string;
  readonly #dataDir: string;
  readonly #browserHosts: string;
  readonly #events: MemberProcessEvents | null;
  #child: ChildProcess | null = null;
  #restart: NodeJS.Timeout | null = null;
  #lastExit = 'has not started';
  #quickDeaths = 0;
  #isStopping = false;
  #ended: Promise<void> = Promise.resolve();

  /** @param events null if a member that exits stays down */
  constructor(dataDir: string, plan: PlannedMember, browserHosts: string, events: MemberProcessEvents | null) {
    this.plan = plan;
    this.logFile = join(dataDir, `${plan.name}.log`);
    this.#dataDir = dataDir;
    this.#browserHosts = browserHosts;
    this.#events = events;
    // Keep the log of the previous run.
    if (existsSync(this.logFile)) renameSync(this.logFile, `${this.logFile}.1`);
  }

  start(): void {
    const { name, clientPort, peerPort, directory } = this.plan;
    const log = openSync(this.logFile, 'a');
    const startedMs = performance.now();
    const settings = {
      name,
      'data-dir': join(this.#dataDir, directory),
      'listen-client': `${HOST}:${clientPort}`,
      'listen-peer': `${HOST}:${peerPort}`,
      'browser-hosts': this.#browserHosts,
    };
    const args = Object.entries(settings).map(([flag, value]) => `--${flag}=${value}`);
    const child = spawn(process.execPath, [...listChildMemberFlags(), MAIN, 'node', ...args], {
      // A unit that runs this command is not ready merely because one member is.
      env: { ...process.env, ...memberEnvironment, NOTIFY_SOCKET: undefined },
      // Use a separate process group, so that Ctrl-C in the terminal does not reach all members at once.
      detached: true,
      // The IPC channel tells the member when its parent has exited.
      stdio: ['ignore', log, log, 'ipc'],
    });
    closeSync(log);
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      child.once('error', (error) => {
        this.#died(`failed to start: ${error.message}`, startedMs, true);
        resolve();
      });
      child.once('exit', (code, signal) => {
        if (signal === null) this.#died(`exited with code ${code}`, startedMs, false);
        else this.#died(`was killed by ${signal}`, startedMs, true);
        resolve();
      });
    });
  }

  get isRunning(): boolean {
    return this.#child !== null;
  }

  /** @throws {Error} with the member's own error, or else the end of its log */
  assertRunning(): void {
    if (this.isRunning) return;
    const log = endOfFile(this.logFile, LOG_TAIL_BYTES);
    const reason = exitReasonIn(log) ?? log.split('\n').slice(-QUOTED_LINES).join('\n').trim();
    throw new Error(`member ${this.plan.name} ${this.#lastExit}${reason === '' ? '' : `: ${reason}`}`);
  }

  /** Resolves when the process has ended. */
  stop(): Promise<void> {
    this.#isStopping = true;
    if (this.#restart !== null) clearTimeout(this.#restart);
    this.#child?.kill('SIGTERM');
    return this.#ended;
  }

  /** Resolves when the process has ended. */
  kill(): Promise<void> {
    this.#child?.kill('SIGKILL');
    return this.#ended;
  }

  /** @param isExplained whether `how` already explains the exit, so that the log need not be searched */
  #died(how: string, startedMs: number, isExplained: boolean): void {
    this.#child = null;
    this.#lastExit = how;
    if (this.#isStopping || this.#events === null) return;
    // The directory was removed while the member ran. After a restart, the member would be empty and idle.
    if (!existsSync(this.logFile)) {
      this.#events.onDeath(this.plan.name, how, null);
      return;
    }
    this.#quickDeaths = performance.now() - startedMs > STEADY_MS ? 0 : this.#quickDeaths + 1;
    const delayMs = backoffMs(BACKOFF, Math.max(1, this.#quickDeaths));
    this.#events.onDeath(this.plan.name, `${how}${isExplained ? '' : this.#reason()}`, delayMs);
    this.#restart = setTimeout(() => this.start(), delayMs);
  }

  /** The exit reason from the log, and the path of the log. */
  #reason(): string {
    const exitReason = exitReasonIn(endOfFile(this.logFile, LOG_TAIL_BYTES));
    return exitReason === null ? ` (see ${this.logFile})` : `: ${exitReason} (more in ${this.logFile})`;
  }
}
