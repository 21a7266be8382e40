/** Runs etcd itself, one member of it, for tests that compare our answers with its own. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endProcess } from './end-process.ts';
import { freePorts } from './free-ports.ts';
import { until } from './until.ts';

export class RealEtcd {
  readonly url: string;
  readonly #directory: string;
  readonly #process: ChildProcess;

  static async start(flags: readonly string[] = []): Promise<RealEtcd> {
    const port = await freePorts(2);
    const directory = await mkdtemp(join(tmpdir(), 'quorate-etcd-'));
    const [url, peerUrl] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
    const all = [
      '--name=etcd',
      `--data-dir=${directory}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=etcd=${peerUrl}`,
      '--log-level=panic',
      ...flags,
    ];
    const etcd = new RealEtcd(url, directory, spawn('etcd', all, { stdio: ['ignore', 'ignore', 'inherit'] }));
    await until('etcd to serve', async () => {
      const answer = await fetch(`${url}/health`).catch(() => null);
      return answer?.ok === true ? true : null;
    });
    return etcd;
  }

  private constructor(url: string, directory: string, process: ChildProcess) {
    this.url = url;
    this.#directory = directory;
    this.#process = process;
  }

  /** Whether this etcd is older than 3.7, the version that members tell. */
  async isOlder(): Promise<boolean> {
    const { etcdserver } = (await (await fetch(`${this.url}/version`)).json()) as { etcdserver: string };
    const [major = 0, minor = 0] = etcdserver.split('.').map(Number);
    return major < 3 || (major === 3 && minor < 7);
  }

  /**
   * Waits until watches of the past have been told what they have missed, which etcd does every tenth of a second.
   * Until then a compaction ends even one for which there is nothing.
   */
  async watchesInSync(): Promise<void> {
    await until('all watches of etcd to be in sync', async () => {
      const metrics = await (await fetch(`${this.url}/metrics`)).text();
      return /^etcd_debugging_mvcc_slow_watcher_total 0$/m.test(metrics) ? true : null;
    });
  }

  async remove(): Promise<void> {
    await endProcess(this.#process);
    await rm(this.#directory, { recursive: true, force: true });
  }
}
