/**
 * Restores a cluster from a snapshot under traffic. A restore undoes later writes, which no single-cluster model
 * allows, so this creates two histories. The second starts with the snapshot's content.
 */
import { execFile } from 'node:child_process';
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { Cluster } from './cluster.ts';
import type { EtcdTests, Verdict } from './etcd-tests.ts';
import { type ModelRequest, persistedRequests, requestsOf, writeRequests } from './persisted-requests.ts';
import { type Phase, recordTraffic } from './phase.ts';
import { quorate } from './stores.ts';

/**
 * A restored cluster starts at a much higher revision, with no earlier history. The model represents the jump as one
 * write that no client reads, so that a watch from that revision is not expected to deliver the last write before the
 * snapshot.
 */
const JUMP: readonly ModelRequest[] = requestsOf({
  kind: 'Put',
  key: Buffer.from('jump'),
  value: Buffer.from('0'),
  lease: 0n,
  returnPrevious: false,
});

/**
 * Clients create the given number of revisions three times: before the snapshot, before the cluster is lost, and after
 * the restore.
 */
export async function runRestoredPhase(
  tests: EtcdTests,
  { profile, revisions, directory }: Pick<Phase, 'profile' | 'revisions' | 'directory'>,
): Promise<Verdict> {
  const [lost, restored, members] = [
    join(directory, 'lost'),
    join(directory, 'restored'),
    join(directory, 'members'),
  ] as const;
  for (const part of [lost, restored, members]) await mkdir(part, { recursive: true });
  const store = quorate();
  const cluster = await Cluster.start(store.launch, members);
  let gap: number;
  try {
    const snapshot = join(directory, 'snapshot');
    await recordTraffic(tests, { profile, urls: cluster.urls, directory: lost }, async () => {
      await cluster.progress(revisions);
      await runCommand('snapshot', 'save', snapshot, '--endpoints', cluster.urls.join(','));
      await cluster.progress(revisions);
    });
    await store.handOver(cluster, lost);
    const { index, revision } = JSON.parse(await runCommand('snapshot', 'status', snapshot, '--json')) as Held;
    const held = await persistedRequests(cluster.urls, index);
    held.push(...JUMP, { Type: 'compact', Compact: { Revision: revision + 1 } });
    await writeRequests(join(restored, 'beginning.json'), held);

    await restore(cluster, snapshot, join(members, 'made'));
    const status = (await (await fetch(`${cluster.urls[0]}/v1/status`)).json()) as Held;
    gap = status.revision - revision;
    await recordTraffic(tests, { profile, urls: cluster.urls, directory: restored, isRestored: true }, () =>
      cluster.progress(revisions),
    );
    await store.handOver(cluster, restored);
  } finally {
    await cluster.shutDown();
  }
  await closeGap(restored, gap);
  const verdict = await tests.check(lost, []);
  return verdict.outcome === 'passed' ? tests.check(restored, []) : verdict;
}

type Held = { readonly index: number; readonly revision: number };

async function restore(cluster: Cluster, snapshot: string, made: string): Promise<void> {
  await Promise.all(cluster.members.map((member) => cluster.kill(member)));
  const addresses = cluster.members.map(({ name, advertisedPeerPort }) => `${name}=127.0.0.1:${advertisedPeerPort}`);
  await runCommand('snapshot', 'restore', snapshot, '--data-dir', made, '--initial-cluster', addresses.join(','));
  for (const member of cluster.members) {
    await rm(member.directory, { recursive: true });
    await rename(join(made, member.name), member.directory);
    cluster.restart(member);
  }
  await cluster.settled();
}

async function runCommand(...args: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [CLI, ...args])).stdout;
}

/**
 * Subtracts the revision jump from all revisions. Revisions inside the gap are compacted, like those before the
 * snapshot.
 */
async function closeGap(directory: string, gap: number): Promise<void> {
  const files = await readdir(directory, { recursive: true });
  const close = (_: string, name: string, revision: string): string =>
    `"${name}":${Math.max(0, Number(revision) - (gap - 1))}`;
  for (const file of files.filter((name) => name.endsWith('.json'))) {
    const path = join(directory, file);
    await writeFile(path, (await readFile(path, 'utf8')).replaceAll(/"(\w*Revision)": ?(\d{8,})/g, close));
  }
}
