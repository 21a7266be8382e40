/** Runs real etcd through a history once, and keeps the data directories and snapshots that the states are made of. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { until } from '../../harness/until.ts';
import { etcdctl } from '../etcdctl.ts';
import { ServerProcess } from './server-process.ts';
import { CLUSTER_TOKEN, type Site } from './site.ts';
import { usualMachine } from './state.ts';

const run = promisify(execFile);

/** Creates `Current/mN`, `Behind/mN`, `OlderSnapshot` and `NewerSnapshot` in the directory, unless it exists. */
export async function recordHistory(site: Site, directory: string): Promise<void> {
  if (existsSync(directory)) return;
  const unfinished = `${directory}.unfinished`;
  await rm(unfinished, { recursive: true, force: true });
  await mkdir(join(unfinished, 'Behind'), { recursive: true });
  const cluster = new Cluster(site, unfinished);
  try {
    await play(cluster, site);
  } finally {
    await cluster.kill();
  }
  await rename(unfinished, directory);
}

/** A WAL segment is preallocated, so only a sparse copy is cheap. */
export async function copyDirectory(from: string, to: string): Promise<void> {
  await run('cp', ['--recursive', '--sparse=always', from, to]);
}

export async function restoreSnapshot(
  snapshot: string,
  dataDirectory: string,
  flags: readonly string[],
): Promise<void> {
  await run('etcdutl', ['snapshot', 'restore', snapshot, `--data-dir=${dataDirectory}`, ...flags]);
}

async function play(cluster: Cluster, { history }: Site): Promise<void> {
  const initial = history === 'Single' ? [1] : [1, 2, 3];
  cluster.listed = initial;
  await cluster.start(...initial);
  await cluster.write('first');
  await cluster.save('OlderSnapshot');
  await cluster.write('second');
  await cluster.save('NewerSnapshot');
  if (history === 'Restored' || history === 'Diverged') {
    await cluster.kill();
    for (const number of initial) {
      await cluster.restore(number, history === 'Diverged' && number === 3 ? 'OlderSnapshot' : 'NewerSnapshot');
    }
    await cluster.start(...initial);
  }
  await cluster.write('third');
  await cluster.kill();
  for (const number of initial) await cluster.keepAsBehind(number);
  await cluster.start(...(history === 'Replaced' ? [1, 2] : initial));
  if (history === 'Grown') await cluster.add(4, false);
  if (history === 'Learner') await addLearner(cluster);
  if (history === 'Replaced') await replaceTwoMembers(cluster);
  await cluster.write('fourth');
  if (history === 'Diverged') await cluster.extendLogOf(3);
}

async function addLearner(cluster: Cluster): Promise<void> {
  await cluster.add(4, true);
  await cluster.write('learner');
  // Without a leader, the learner creates its WAL and receives no entry.
  await cluster.kill();
  await cluster.startWithoutQuorum(1);
  await until('m1 to list the learner', () => cluster.lists(1, 4), { retryOnError: true });
  await cluster.startWithoutQuorum(4);
  await cluster.kill();
  await cluster.keepAsBehind(4);
  await cluster.start(1, 2, 3, 4);
}

async function replaceTwoMembers(cluster: Cluster): Promise<void> {
  for (const removed of [1, 2]) {
    await cluster.add(removed + 3, false);
    await cluster.start(removed + 3);
    await cluster.remove(removed, removed + 3);
  }
  await cluster.start(3);
}

class Cluster {
  /** The members in `--initial-cluster`. */
  listed: readonly number[] = [];
  readonly #site: Site;
  readonly #directory: string;
  readonly #running = new Map<number, ServerProcess>();

  constructor(site: Site, directory: string) {
    this.#site = site;
    this.#directory = directory;
  }

  async start(...numbers: number[]): Promise<void> {
    for (const number of numbers) this.#spawn(number);
    for (const number of numbers)
      await this.#retry(`m${number} to serve`, () => this.#site.list(number, 'data/', true));
  }

  async startWithoutQuorum(number: number): Promise<void> {
    this.#spawn(number);
    await this.#retry(`m${number} to start`, () => fetch(`${this.#site.url(number, 'metrics')}/health`));
  }

  /** Overwrites one key, creates another, and deletes one, and waits until all running members have applied that. */
  async write(name: string): Promise<void> {
    const success = [
      { request_put: { key: btoa('data/last'), value: btoa(name) } },
      { request_put: { key: btoa(`data/${name}`), value: btoa('x') } },
      ...(name === 'fourth' ? [{ request_delete_range: { key: btoa('data/first') } }] : []),
    ];
    const writer = this.#firstRunning();
    await this.#retry(`the ${name} write`, () => this.#site.call(writer, 'kv/txn', { success }));
    // A WAL records that an entry is committed only along with the next entry.
    await this.#retry('a further write', () => this.#site.put(writer, `after/${name}`, 'x'));
    for (const number of this.#running.keys()) {
      const isApplied = async () => (await this.#site.list(number, 'after/', true)).join().includes(name);
      await this.#retry(`m${number} to apply the ${name} write`, isApplied);
    }
  }

  /** Makes the member the leader, kills the others, and lets it append an entry that it cannot commit. */
  async extendLogOf(number: number): Promise<void> {
    const others = [...this.#running.keys()].filter((one) => one !== number);
    const targetID = await this.#idOf(number, number);
    const transfer = (via: number) => this.#site.call(via, 'maintenance/transfer-leadership', { targetID });
    await this.#retry(`m${number} to lead`, () => Promise.any([number, ...others].map(transfer)));
    await Promise.all(others.map((one) => this.#running.get(one)!.kill()));
    await this.#site.put(number, 'uncommitted', 'x').catch(() => undefined);
  }

  async save(snapshot: string): Promise<void> {
    await etcdctl(this.#site.url(1, 'client'), 'snapshot', 'save', join(this.#directory, snapshot));
  }

  async restore(number: number, snapshot: string): Promise<void> {
    await rm(this.#dataDirectory(number), { recursive: true });
    const flags = this.#site.identityFlags(voter(number), this.listed.map(voter), CLUSTER_TOKEN);
    await restoreSnapshot(join(this.#directory, snapshot), this.#dataDirectory(number), flags);
  }

  async add(number: number, isLearner: boolean): Promise<void> {
    const request = { peerURLs: [this.#site.url(number, 'peer')], isLearner };
    await this.#retry(`the addition of m${number}`, async () => {
      const via = this.#firstRunning();
      if (!(await this.lists(via, number))) await this.#site.call(via, 'cluster/member/add', request);
      return (await Promise.all([...this.#running.keys()].map((one) => this.lists(one, number)))).every(Boolean);
    });
    this.listed = [...this.listed, number];
  }

  async remove(number: number, via: number): Promise<void> {
    await this.#retry(`the removal of m${number}`, async () => {
      const id = await this.#idOf(via, number);
      if (id !== undefined) await this.#site.call(via, 'cluster/member/remove', { ID: id });
    });
    const removed = this.#running.get(number)!;
    await until(`m${number} to exit`, () => removed.hasExited);
    this.#running.delete(number);
    this.listed = this.listed.filter((one) => one !== number);
  }

  async lists(via: number, number: number): Promise<boolean> {
    return (await this.#idOf(via, number)) !== undefined;
  }

  keepAsBehind(number: number): Promise<void> {
    return copyDirectory(this.#dataDirectory(number), join(this.#directory, `Behind/m${number}`));
  }

  async kill(): Promise<void> {
    await Promise.all([...this.#running.values()].map((server) => server.kill()));
    this.#running.clear();
  }

  /** Asks on the peer port, which responds without a quorum. */
  async #idOf(via: number, number: number): Promise<string | undefined> {
    const text = await (await fetch(`${this.#site.url(via, 'peer')}/members`)).text();
    const members = JSON.parse(text.replace(/"id":(\d+)/g, '"id":"$1"')) as { id: string; peerURLs: string[] }[];
    return members.find(({ peerURLs }) => peerURLs.includes(this.#site.url(number, 'peer')))?.id;
  }

  #spawn(number: number): void {
    const flags = this.#site.serverFlags(voter(number), this.listed.map(voter), CLUSTER_TOKEN);
    const command = [
      'etcd',
      ...flags,
      `--data-dir=${this.#dataDirectory(number)}`,
      '--strict-reconfig-check=false',
    ] as const;
    this.#running.set(number, new ServerProcess(command, join(this.#directory, `m${number}.log`)));
  }

  #firstRunning(): number {
    return Math.min(...this.#running.keys());
  }

  #dataDirectory(number: number): string {
    return join(this.#directory, `Current/m${number}`);
  }

  async #retry(what: string, action: () => Promise<unknown>): Promise<void> {
    await until(`${what} in ${this.#directory}`, async () => (await action()) !== false, { retryOnError: true });
  }
}

function voter(number: number) {
  return usualMachine('Voter', number);
}
