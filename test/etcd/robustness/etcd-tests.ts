/** Runs the Go program in etcd-tests/, which wraps etcd's robustness tests. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { endProcess } from '../../harness/end-process.ts';

const SOURCE = fileURLToPath(new URL('etcd-tests', import.meta.url));

export type Verdict = {
  /** `unknown` means that the checker timed out. */
  readonly outcome: 'passed' | 'violated' | 'unknown';
  readonly reason: string;
  readonly requests: number;
  readonly failed: number;
  /** How many events the watches have seen. */
  readonly events: number;
  /** A visualization of the linearization, or of the point where none exists. */
  readonly page: string;
};

export type FaultyProxy = { readonly url: string; readonly stop: () => Promise<void> };

export class EtcdTests {
  readonly #program: string;

  /** @param directory where the binary is written */
  static async build(directory: string): Promise<EtcdTests> {
    const program = join(directory, 'etcd-tests');
    await promisify(execFile)('go', ['build', '-o', program, '.'], { cwd: SOURCE });
    return new EtcdTests(program);
  }

  private constructor(program: string) {
    this.#program = program;
  }

  /** The names of etcd's traffic profiles. */
  async profiles(): Promise<string[]> {
    const { stdout } = await promisify(execFile)(this.#program, ['profiles']);
    return stdout.trim().split('\n');
  }

  /** Starts the traffic. When it finishes, it writes the client histories to the directory. */
  traffic(profile: string, urls: readonly string[], directory: string, isRestored: boolean): Traffic {
    const args = [isRestored ? 'traffic-restored' : 'traffic', profile, urls.join(','), directory];
    return new Traffic(this.#start(args, join(directory, 'traffic.log')));
  }

  /** Starts a proxy for a member that sometimes falsifies responses: `stale-read` or `lost-event`. */
  async falsify(kind: string, url: string): Promise<FaultyProxy> {
    const faultyProxy = spawn(this.#program, ['falsify', kind, url], { stdio: ['pipe', 'pipe', 'inherit'] });
    const [line] = (await once(createInterface({ input: faultyProxy.stdout }), 'line')) as [string];
    return { url: line, stop: () => endProcess(faultyProxy) };
  }

  /** Checks the histories in the directory, and writes the results there. */
  async check(directory: string, persisted: readonly string[]): Promise<Verdict> {
    const log = join(directory, 'check.log');
    const code = await exitCode(this.#start(['check', directory, ...persisted], log));
    if (code !== 0) throw new Error(`the checker failed: see ${log}`);
    const verdict = JSON.parse(await readFile(join(directory, 'verdict.json'), 'utf8')) as Omit<Verdict, 'page'>;
    return { ...verdict, page: join(directory, 'history.html') };
  }

  #start(args: readonly string[], log: string): ChildProcess {
    const output = openSync(log, 'a');
    try {
      return spawn(this.#program, args, { stdio: ['pipe', output, output] });
    } finally {
      closeSync(output);
    }
  }
}

export class Traffic {
  readonly #process: ChildProcess;
  readonly #ended: Promise<number | null>;

  constructor(process: ChildProcess) {
    this.#process = process;
    this.#ended = exitCode(process);
  }

  /** Stops the traffic once all watches have received every event. Returns false on failure; see traffic.log. */
  async finish(): Promise<boolean> {
    this.#process.stdin!.end();
    return (await this.#ended) === 0;
  }

  kill(): void {
    this.#process.kill('SIGKILL');
  }
}

function exitCode(process: ChildProcess): Promise<number | null> {
  return new Promise((resolve, reject) => {
    process.once('error', reject);
    process.once('close', resolve);
  });
}
