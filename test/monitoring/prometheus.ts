/** Runs a Prometheus with the given scrape targets, for dashboard tests. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { stringify } from 'yaml';
import { endProcess } from '../harness/end-process.ts';
import { freePorts } from '../harness/free-ports.ts';
import { until } from '../harness/until.ts';

/** A member or operator to scrape. `labels` are those that Kubernetes' service discovery would add. */
export type Target = { readonly address: string; readonly labels: Readonly<Record<string, string>> };

export type Sample = { readonly metric: Readonly<Record<string, string>>; readonly value: readonly [number, string] };

type Options = {
  /** As in the chart's PodMonitor. */
  readonly honorLabels?: boolean;
  /** Alerts that fire as soon as their expression has a result. */
  readonly alerts?: readonly { readonly alert: string; readonly expr: string }[];
};

export class Prometheus {
  readonly #url: string;
  readonly #directory: string;
  readonly #process: ChildProcess;

  static async start(
    targets: readonly Target[],
    { honorLabels = false, alerts = [] }: Options = {},
  ): Promise<Prometheus> {
    const directory = await makeDirectory();
    await writeFile(path.join(directory, 'alerts.yaml'), stringify({ groups: [{ name: 'alerts', rules: alerts }] }));
    const config = {
      global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '1s' },
      rule_files: ['alerts.yaml'],
      scrape_configs: [
        {
          job_name: 'quorate',
          honor_labels: honorLabels,
          static_configs: targets.map(({ address, labels }) => ({ targets: [address], labels })),
        },
      ],
    };
    const file = path.join(directory, 'prometheus.yaml');
    await writeFile(file, stringify(config));
    return Prometheus.startWith(file, directory);
  }

  /** @param directory the data directory, which is removed on stop */
  static async startWith(configFile: string, directory?: string): Promise<Prometheus> {
    const dataDirectory = directory ?? (await makeDirectory());
    const port = await freePorts(1);
    const args = [
      `--config.file=${configFile}`,
      `--storage.tsdb.path=${dataDirectory}/data`,
      `--web.listen-address=127.0.0.1:${port}`,
      '--log.level=error',
    ];
    const child = spawn('prometheus', args, { stdio: ['ignore', 'ignore', 'inherit'] });
    const prometheus = new Prometheus(`http://127.0.0.1:${port}`, dataDirectory, child);
    await until('Prometheus', () => prometheus.#isReady());
    return prometheus;
  }

  private constructor(url: string, directory: string, child: ChildProcess) {
    this.#url = url;
    this.#directory = directory;
    this.#process = child;
  }

  /** @throws Error with Prometheus's response if it rejects the query */
  async query(expr: string, atMs: number = Date.now()): Promise<readonly Sample[]> {
    const parameters = new URLSearchParams({ query: expr, time: String(atMs / 1000) });
    const response = await fetch(`${this.#url}/api/v1/query?${parameters}`);
    const reply = (await response.json()) as { status: string; error?: string; data?: { result: Sample[] } };
    if (reply.status !== 'success') throw new Error(`${expr}: ${reply.error}`);
    return reply.data!.result;
  }

  async stop(): Promise<void> {
    await endProcess(this.#process);
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #isReady(): Promise<true | null> {
    if (this.#process.exitCode !== null) throw new Error(`prometheus ended with ${this.#process.exitCode}`);
    try {
      return (await fetch(`${this.#url}/-/ready`)).ok ? true : null;
    } catch {
      return null;
    }
  }
}

function makeDirectory(): Promise<string> {
  return mkdtemp(path.join(tmpdir(), 'quorate-prometheus-'));
}
