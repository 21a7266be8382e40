/** A data directory and its ports, on which etcd and `quorate etcd` run in turn with the same flags. */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { readdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { tlsFetch } from '../../../client/tls.ts';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { type CommandLine, etcdCommand, type MemberSpec, quorateCommand } from '../../harness/member-commands.ts';
import { type Member, makeClusterDirectory, ProcessCluster } from '../../harness/process-cluster.ts';
import { until } from '../../harness/until.ts';

export type Program = 'etcd' | 'quorate' | 'quorate node';

/** Keeps etcd's writes out of its database until it stops gracefully. */
export const ONLY_IN_WAL: readonly string[] = ['--backend-batch-interval=1h', '--backend-batch-limit=1000000'];

export class Host {
  readonly spec: MemberSpec;
  readonly fetch: typeof fetch;
  /** Some deployments pass the `--initial-*` flags only at the first start. */
  hasInitialFlags = true;
  /** The program that `start('etcd')` runs. */
  etcd = 'etcd';
  readonly #cluster: ProcessCluster;
  readonly #all: readonly MemberSpec[];
  #running: Member | null = null;

  /** Creates hosts whose flags describe one cluster. */
  static async create(t: TestContext, count = 1, tls: MemberSpec['tls'] = null): Promise<[Host, ...Host[]]> {
    const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true, ...(tls && { tls }) });
    t.after(() => cluster.remove());
    const all: MemberSpec[] = [];
    while (all.length < count) all.push(await cluster.allocate());
    return all.map((spec) => new Host(cluster, spec, all)) as [Host, ...Host[]];
  }

  private constructor(cluster: ProcessCluster, spec: MemberSpec, all: readonly MemberSpec[]) {
    this.#cluster = cluster;
    this.spec = spec;
    this.#all = all;
    this.fetch = spec.tls === null ? fetch : tlsFetch({ ca: readFileSync(spec.tls.caPath, 'utf8') });
  }

  get url(): string {
    return this.spec.url;
  }

  /** A path in the data directory. */
  path(name: string): string {
    return join(this.spec.directory, name);
  }

  /** A path outside the data directory. */
  scratch(name: string): string {
    return `${this.spec.directory}-${name}`;
  }

  /** The flags that `etcdutl snapshot restore` shares with etcd. */
  get restoreFlags(): string[] {
    return etcdCommand(this.spec, this.#all).filter((flag) =>
      /^--(?:name|data-dir|initial-cluster|initial-advertise-peer-urls)=/.test(flag),
    );
  }

  /** Starts the program without waiting for it. */
  spawn(program: Program, flags: readonly string[] = []): Member {
    const args = etcdCommand(this.spec, this.#all, flags)
      .filter((flag) => this.hasInitialFlags || !flag.startsWith('--initial-'))
      .slice(1);
    const commandLines: Record<Program, CommandLine> = {
      etcd: [this.etcd, ...args],
      quorate: [process.execPath, CLI, 'etcd', ...args],
      'quorate node': quorateCommand(this.spec, { flags: ['--client-tls-require-client-cert=false', ...flags] }),
    };
    this.#running = this.#cluster.start(this.spec, commandLines[program]);
    return this.#running;
  }

  async start(program: Program, flags: readonly string[] = []): Promise<void> {
    const { process: child } = this.spawn(program, flags);
    const isReady = async (): Promise<boolean> => (await this.fetch(`${this.url}/health`)).ok;
    await until(`${program} to serve`, async () => child.exitCode !== null || (await isReady()), {
      retryOnError: true,
      describeState: async () => (await this.log()).slice(-3000),
    });
    if (child.exitCode !== null) throw new Error(`${program} exited: ${(await this.log()).slice(-6000)}`);
  }

  /** Starts Quorate, expects it to fail, and returns its output. */
  async refusal(flags: readonly string[] = []): Promise<string> {
    const before = (await this.log().catch(() => '')).length;
    const [code] = await once(this.spawn('quorate', flags).process, 'exit');
    if (code !== 1) throw new Error(`Quorate exited with code ${code}: ${(await this.log()).slice(before)}`);
    return (await this.log()).slice(before);
  }

  /** Follows the steps in FENCED.txt. The result is also the layout that 0.2.0 left after an import. */
  async unfence(): Promise<void> {
    // A running member repairs the fence.
    await this.stop();
    for (const name of ['db', 'FENCED.txt']) await rm(this.path(`member/snap/${name}`), { recursive: true });
    const fenced = this.path('member/snap/db.before-quorate');
    if (existsSync(fenced)) await rename(fenced, this.path('member/snap/db'));
  }

  stop(): Promise<void> {
    return this.#cluster.stop(this.#running!);
  }

  kill(): Promise<void> {
    return this.#cluster.kill(this.#running!);
  }

  async logged(pattern: RegExp): Promise<void> {
    await until(`${this.spec.name} to log ${pattern}`, async () => pattern.test(await this.log()));
  }

  log(): Promise<string> {
    return readFile(join(this.#cluster.directory, `${this.spec.name}.log`), 'utf8');
  }
}

/** The SHA-256 of every file in the directories, by path. */
export async function hashFiles(...directories: string[]): Promise<Record<string, string>> {
  const hashes: Record<string, string> = {};
  for (const directory of directories) {
    for (const name of await readdir(directory)) {
      const path = join(directory, name);
      hashes[path] = createHash('sha256')
        .update(await readFile(path))
        .digest('hex');
    }
  }
  return hashes;
}
