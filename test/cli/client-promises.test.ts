/** Runs locks, elections and `follow` while an administrator changes the keys and replaces the cluster. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { test } from 'node:test';
import { type Client, campaign, createClient, type Lock, QuorateError, withLock } from '../../client/index.ts';
import { waitMs } from '../../client/wait.ts';
import { pick, randomFrom } from '../../node/raft/testing/random.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { seed } from '../seed.ts';
import { type Program, run, start } from './testing/program.ts';

const NAMES = ['app/leader', 'app/lock'] as const;
/** No lease expires or is renewed during the test, so only the monitoring of the key can end a holder. */
const TTL_SECONDS = 3_600;

/** A cluster of one member that keeps its address when it is replaced. */
class Administrator implements AsyncDisposable {
  readonly client: Client;
  readonly #directory: string;
  readonly #port: number;
  #program: Program | null = null;

  constructor(directory: string, port: number) {
    this.#directory = directory;
    this.#port = port;
    this.client = createClient({ endpoints: [`http://127.0.0.1:${port}`] });
  }

  async quorate(...args: string[]): Promise<void> {
    const { code, stderr } = await run(args, { env: { QUORATE_ENDPOINTS: this.client.endpoints[0]! } });
    // A rewind yields to a concurrent write.
    assert.ok(code === 0 || /in the meantime|lease/.test(stderr), stderr);
  }

  async revision(): Promise<number> {
    return (await this.client.put('clock', '')).revision;
  }

  save(): Promise<void> {
    return this.quorate('snapshot', 'save', `${this.#directory}/snapshot`, '--timeout=60s');
  }

  async replace(how: 'Recreate' | 'Restore'): Promise<void> {
    await this[Symbol.asyncDispose]();
    const data = `${this.#directory}/data`;
    await rm(data, { recursive: true, force: true });
    const cluster = ['--members=1', `--port=${this.#port}`, `--data-dir=${data}`];
    if (how === 'Restore') await this.quorate('snapshot', 'restore', `${this.#directory}/snapshot`, ...cluster);
    this.#program = start(['up', ...cluster]);
    await this.#program.printed('The cluster is ready');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program?.[Symbol.asyncDispose]();
  }
}

/** Competes for a lock until `signal` is aborted. `holders` contains the lock while the process believes it leads. */
async function compete(client: Client, name: string, holders: Set<Lock>, signal: AbortSignal): Promise<void> {
  const lead = async (lock: Lock): Promise<void> => {
    holders.add(lock);
    await waitMs(Number.POSITIVE_INFINITY, AbortSignal.any([lock.lost, signal])).catch(() => undefined);
    holders.delete(lock);
  };
  const options = { ttlSeconds: TTL_SECONDS, signal };
  while (!signal.aborted) {
    try {
      if (name === 'app/leader') await campaign(client, name, lead, options);
      else await withLock(client, name, (_, lock) => lead(lock), options);
    } catch (error) {
      if (!signal.aborted && !(error instanceof QuorateError)) throw error;
    }
  }
}

test(`holders and followers converge after each action of an administrator (seed ${seed})`, async () => {
  const random = randomFrom(seed);
  await using directory = await temporaryDirectory();
  await using administrator = new Administrator(directory.path, await freePorts(2));
  await administrator.replace('Recreate');
  await administrator.save();
  const { client } = administrator;
  let revisions = [await administrator.revision()];

  const stop = new AbortController();
  const { signal } = stop;
  const holders = new Set<Lock>();
  let followed: string[] = [];
  const follow = async (): Promise<void> => {
    for await (const items of client.follow({ prefix: 'app/', signal }))
      followed = [...items.values()].map((item) => JSON.stringify(item)).sort();
  };
  const running = Promise.all([
    follow(),
    ...[...NAMES, ...NAMES].map((name) => compete(client, name, holders, signal)),
  ]);

  const isSettled = async (): Promise<boolean> => {
    const { items } = (await client.pages({ prefix: 'app/' }).next()).value!;
    const firsts = NAMES.map((name) => {
      const queue = items.filter(({ key, lease }) => key === `${name}/${lease}`);
      const first = queue.sort((a, b) => a.createRevision - b.createRevision)[0];
      return `${first?.key} ${first?.createRevision}`;
    });
    const believed = [...holders].map(({ key, fence }) => `${key} ${fence}`).sort();
    return `${believed}` === `${firsts}` && `${followed}` === `${items.map((item) => JSON.stringify(item)).sort()}`;
  };
  const replace = async (how: 'Recreate' | 'Restore'): Promise<void> => {
    await administrator.replace(how);
    revisions = [];
  };
  const holderKey = (): string => pick(random, [...holders].map(({ key }) => key).sort());
  const actions: Readonly<Record<string, () => Promise<unknown>>> = {
    'delete a holder': () => client.delete(holderKey()),
    'detach a holder from its lease': () => client.put(holderKey(), 'edited'),
    'delete everything': () => client.deletePrefix('app/'),
    rewind: () => administrator.quorate('rewind', 'app/', '--prefix', `--to=${pick(random, revisions)}`, '--yes'),
    'delete and compact': async () => {
      await client.delete(holderKey());
      await client.compact(await administrator.revision());
      revisions = [];
    },
    restore: () => replace('Restore'),
    recreate: () => replace('Recreate'),
  };
  const order = [...Object.keys(actions), ...Object.keys(actions)].map((name) => ({ name, rank: random() }));
  try {
    await until('the first holders', isSettled);
    for (const [step, { name }] of order.sort((a, b) => a.rank - b.rank).entries()) {
      await actions[name]!();
      await client.put(`app/config/${pick(random, ['a', 'b', 'c'])}`, String(step));
      await until(`one holder per lock and a current follower after step ${step}: ${name}`, isSettled);
      revisions.push(await administrator.revision());
    }
  } finally {
    stop.abort();
    await running;
  }
});
