/** Drives the load generator that is built on etcd's Go client. */
import { type ChildProcessByStdio, execFile, spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { promisify } from 'node:util';
import { type RunningCluster, urlOf } from './member-process.ts';
import type { Cost } from './run-load.ts';

const SOURCE = join(import.meta.dirname, '../../test/etcd/clientv3/recipes');

type Round = Pick<Cost, 'perSecond' | 'p50Ms' | 'p99Ms'> & { readonly operations: number };

type Flags = { readonly workload: string; readonly [flag: string]: string | number };

/** Returns the path of the program. */
export async function buildLoadGenerator(): Promise<string> {
  const program = join(tmpdir(), 'recipes');
  await promisify(execFile)('go', ['build', '-o', program, '.'], { cwd: SOURCE });
  return program;
}

/** One workload, whose clients stay connected between rounds. */
export class LoadGenerator implements Disposable {
  readonly #workload: string;
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string>;

  constructor(program: string, { members }: RunningCluster, flags: Flags) {
    const all = { ...flags, endpoints: members.map(urlOf).join(','), cacert: members[0]!.tls?.caPath ?? '' };
    const args = Object.entries(all).map(([flag, value]) => `-${flag}=${value}`);
    this.#workload = flags.workload;
    this.#child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  async runRound(): Promise<Round> {
    this.#child.stdin.write('\n');
    const { value, done } = await this.#lines.next();
    if (done) throw new Error(`the workload ${this.#workload} failed: see its output above`);
    return JSON.parse(value) as Round;
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }
}
