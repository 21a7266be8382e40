/** A client repeats a waiting `Lock` or `Campaign` call on a member of another version. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lastRelease } from '../../tools/release/releases.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { programOf, releasedTree } from './released-tree.ts';

const PATHS = ['lock/lock', 'election/campaign'];

async function post({ url }: Member, path: string, body: object): Promise<Record<string, unknown>> {
  const response = await fetch(`${url}/${path}`, { method: 'POST', body: JSON.stringify(body) });
  return { status: response.status, ...((await response.json()) as object) };
}

const title = `a waiter on a cut-off member keeps its position when it retries on ${lastRelease.version}`;
test(title, { timeout: 600_000 }, async (t) => {
  const cluster = await LocalCluster.form(2, ['--request-timeout=60s'], programOf(await releasedTree(lastRelease)));
  t.after(() => cluster.remove());
  const [released, upgraded] = cluster.members as [Member, Member];
  await cluster.kill(upgraded);
  cluster.restart(upgraded);
  await cluster.settled();
  const acquire = async (member: Member, lease: number): Promise<unknown[]> => {
    const calls = PATHS.map((path) => post(member, `v3/${path}`, { name: btoa(`queue/${path}`), lease }));
    return (await Promise.all(calls)).map(({ status, message }) => message ?? status);
  };
  const entriesOn = async (member: Member) =>
    (await post(member, 'v3/kv/range', { key: btoa('queue/'), range_end: btoa('queue0') }))['kvs'] as
      | unknown[]
      | undefined;
  const waitForClients = (count: number) =>
    until(`${count} clients in each queue`, async () => {
      const entries = await entriesOn(upgraded);
      return entries?.length === count * PATHS.length && entries;
    });
  for (const ID of [1, 2, 3]) await post(released, 'v3/lease/grant', { ID, TTL: 3600 });
  assert.deepEqual(await acquire(released, 1), [200, 200]);
  let moved: unknown[] | undefined;
  void acquire(upgraded, 2).then((outcomes) => {
    moved = outcomes;
  });
  const queued = await waitForClients(2);
  const metrics = async () => (await fetch(`${upgraded.url}/metrics`)).text();
  await until('each call to watch two entries', async () => /^quorate_watchers\S* 4$/m.test(await metrics()));

  released.process.kill('SIGSTOP');
  await until('the waiting calls to end', () => post(upgraded, 'v1/quorum-elsewhere', {}).then(() => moved));
  assert.deepEqual(moved, ['etcdserver: server stopped', 'etcdserver: server stopped']);
  released.process.kill('SIGCONT');
  assert.deepEqual(await until(() => entriesOn(upgraded)), queued);

  const last = acquire(upgraded, 3);
  await waitForClients(3);
  await post(released, 'v3/lease/revoke', { ID: 1 });
  const retry = acquire(released, 2);
  assert.deepEqual(await Promise.race([retry, last.then(() => 'overtaken')]), [200, 200]);
  await post(released, 'v3/lease/revoke', { ID: 2 });
  assert.deepEqual(await last, [200, 200]);
});
