/**
 * Runs the same applications with the last release's client and with this one, through a failover and two restores. Every
 * application must work after every step.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import * as present from '../../../client/index.ts';
import { pooledFetch } from '../../../client/testing/pooled-fetch.ts';
import { lastRelease } from '../../../tools/release/releases.ts';
import { run } from '../../cli/testing/program.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { quorateCommand } from '../../harness/member-commands.ts';
import { until } from '../../harness/until.ts';
import { releasedTree } from '../released-tree.ts';
import { startConfigCache } from './config-cache.ts';
import { startScheduler } from './scheduler.ts';
import { startShardOwner } from './shard-owner.ts';

const applications = { locks: startShardOwner, election: startScheduler, cache: startConfigCache };

test("applications work with this client and with the last release's", async (t) => {
  const released: typeof present = await import(join(await releasedTree(lastRelease), 'client/index.ts'));
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  const administrator = cluster.client();

  const stop = new AbortController();
  const instances = Object.entries({ present, released }).flatMap(([version, library]) =>
    Object.entries(applications).map(([name, start]) => {
      const prefix = `${version}/${name}/`;
      const client = library.createClient({ endpoints: cluster.urls, fetch: pooledFetch(t, 8) });
      const { running, isWorking } = start({ library, client, prefix, signal: stop.signal });
      const ended = running.catch((error) => stop.signal.aborted || t.diagnostic(`${prefix} crashed: ${error}`));
      return { prefix, isWorking, ended };
    }),
  );
  const steps = {
    'the start': async () => {},
    'a failover': async () => cluster.kill(await cluster.leader()),
    'a restore': () => restore(cluster, 'jumped', [], []),
    'a restore that preserves revisions': () =>
      restore(cluster, 'preserved', ['--format=etcd'], ['--preserve-revisions']),
  };
  try {
    for (const [step, perform] of Object.entries(steps)) {
      await perform();
      for (const { prefix, isWorking } of instances) {
        await administrator.put(`${prefix}step`, step);
        const check = async () => isWorking((await administrator.pages({ prefix }).next()).value!.items);
        await until(`${prefix} to work after ${step}`, check, { retryOnError: true });
      }
    }
  } finally {
    stop.abort();
    await Promise.all(instances.map(({ ended }) => ended));
  }
});

/** Replaces the cluster with one member that has its snapshot, at the address of the first member. */
async function restore(
  cluster: LocalCluster,
  name: string,
  saveFlags: string[],
  restoreFlags: string[],
): Promise<void> {
  const member = cluster.members[0]!;
  const directory = join(cluster.directory, name);
  const file = `${directory}.snapshot`;
  await snapshot('save', file, `--endpoints=${cluster.urls}`, '--timeout=60s', ...saveFlags);
  await cluster.shutDown();
  const initialCluster = `--initial-cluster=${member.name}=127.0.0.1:${member.peerPort}`;
  await snapshot('restore', file, `--data-dir=${directory}`, initialCluster, ...restoreFlags);
  member.commandLine = quorateCommand(
    { ...member, directory: join(directory, member.name) },
    { flags: ['--log-level=error'] },
  );
  cluster.restart(member);
  await cluster.leader([member]);
}

async function snapshot(...args: string[]): Promise<void> {
  const { code, stderr } = await run(['snapshot', ...args]);
  assert.equal(code, 0, stderr);
}
