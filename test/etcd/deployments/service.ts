/** Runs a long-lived process the way that a container runtime or an init system does: by name, with given variables. */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterEach } from 'node:test';
import { endProcess } from '../../harness/end-process.ts';
import { minimalEnvironment } from '../../harness/minimal-environment.ts';
import { until } from '../../harness/until.ts';
import { QUORATE, testsRealEtcd } from '../server-under-test.ts';

/** The program that the name `etcd` refers to. Nothing else differs between the two runs of a deployment. */
export type Installed = 'etcd' | 'Quorate';

const links = mkdtempSync(join(tmpdir(), 'quorate-as-etcd-'));
symlinkSync(QUORATE, join(links, 'etcd'));
process.once('exit', () => rmSync(links, { recursive: true }));

/** A process that a failed test left behind would keep its ports. */
const started: ChildProcess[] = [];
afterEach(() => Promise.all(started.splice(0).map((child) => endProcess(child))));

export class Service implements AsyncDisposable {
  readonly #process: ChildProcess;
  #output = '';

  constructor(installed: Installed, command: readonly string[], variables: Readonly<Record<string, string>> = {}) {
    const { PATH, NODE_COMPILE_CACHE } = process.env;
    const path = installed === 'Quorate' && !testsRealEtcd ? `${links}${delimiter}${PATH}` : PATH;
    this.#process = spawn(command[0]!, command.slice(1), {
      env: minimalEnvironment({ PATH: path, NODE_COMPILE_CACHE, ...variables }),
    });
    started.push(this.#process);
    for (const stream of [this.#process.stdout!, this.#process.stderr!]) {
      stream.on('data', (chunk) => (this.#output = `${this.#output}${chunk}`.slice(-3_000)));
    }
  }

  get pid(): number {
    return this.#process.pid!;
  }

  /** Retries the check until it succeeds. Fails with the process's last output if the process exits first. */
  until<T>(what: string, check: () => T | false | undefined | Promise<T | false | undefined>): Promise<T> {
    const checkWhileRunning = () => {
      assert.equal(this.#process.exitCode ?? this.#process.signalCode, null, `exited before ${what}:\n${this.#output}`);
      return check();
    };
    return until<T>(what, checkWhileRunning, {
      timeoutMs: 180_000,
      maxIntervalMs: 1_000,
      retryOnError: true,
      describeState: async () => this.#output,
    });
  }

  stop(): Promise<void> {
    return endProcess(this.#process, 'SIGTERM');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return endProcess(this.#process);
  }
}
