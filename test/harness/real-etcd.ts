/** A single-member etcd, for tests that compare Quorate with etcd or migrate between the two. */
import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { etcdCommand } from './member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from './process-cluster.ts';
import { until } from './until.ts';

export class RealEtcd {
  readonly url: string;
  readonly #cluster: ProcessCluster;

  /**
   * @param flags override the defaults, for example `--data-dir`
   * @param httpUrl where etcd serves HTTP, if the flags have moved it
   */
  static async start(flags: readonly string[] = [], httpUrl?: string): Promise<RealEtcd> {
    const cluster = new ProcessCluster(await makeClusterDirectory());
    await cluster.bootstrap(1, (member, all) => etcdCommand(member, all, ['--log-level=panic', ...flags]));
    const etcd = new RealEtcd(cluster);
    try {
      await until('etcd to serve', async () => (await fetch(`${httpUrl ?? etcd.url}/health`)).ok, {
        retryOnError: true,
      });
    } catch (error) {
      await cluster.remove();
      throw error;
    }
    return etcd;
  }

  private constructor(cluster: ProcessCluster) {
    this.url = cluster.urls[0]!;
    this.#cluster = cluster;
  }

  /** Whether this etcd is older than 3.7, the version that Quorate reports. */
  async isOlder(): Promise<boolean> {
    const { etcdserver } = (await (await fetch(`${this.url}/version`)).json()) as { etcdserver: string };
    const [major = 0, minor = 0] = etcdserver.split('.').map(Number);
    return major < 3 || (major === 3 && minor < 7);
  }

  /**
   * Waits until historical watches have caught up, which etcd attempts every 100 ms. Until then a compaction cancels
   * even a watch that has no events to receive.
   */
  async watchesInSync(): Promise<void> {
    await until('all watches of etcd to be in sync', async () => {
      const metrics = await (await fetch(`${this.url}/metrics`)).text();
      return /^etcd_debugging_mvcc_slow_watcher_total 0$/m.test(metrics) ? true : null;
    });
  }

  /** Saves a snapshot, and returns its path. */
  async saveSnapshot(): Promise<string> {
    const path = join(this.#cluster.directory, 'snapshot.db');
    await promisify(execFile)('etcdctl', [`--endpoints=${this.url}`, 'snapshot', 'save', path]);
    return path;
  }

  /**
   * Restarts etcd from a snapshot, with the same address and cluster ID.
   * @param flags for `etcdutl snapshot restore`
   */
  async restore(snapshotPath: string, flags: readonly string[]): Promise<void> {
    const member = this.#cluster.members[0]!;
    const identity = member.commandLine.filter((arg) =>
      /^--(?:name|data-dir|initial-cluster|initial-advertise-peer-urls)=/.test(arg),
    );
    await this.stop();
    await rm(member.directory, { recursive: true });
    await promisify(execFile)('etcdutl', ['snapshot', 'restore', snapshotPath, ...identity, ...flags]);
    this.#cluster.restart(member);
    await until('etcd to serve', async () => (await fetch(`${this.url}/health`)).ok, { retryOnError: true });
  }

  /** Shuts etcd down gracefully and frees its ports. */
  stop(): Promise<void> {
    return this.#cluster.stop(this.#cluster.members[0]!);
  }

  remove(): Promise<void> {
    return this.#cluster.remove();
  }
}
