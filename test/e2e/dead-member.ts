/** Makes a member fail on its volume, and waits for its replacement. */
import { eventually } from './kubectl.ts';
import { type RaftClusterUnderTest, runInMember, untilCluster } from './raft-cluster.ts';

/** Makes the member's files unreadable, and resolves when it has crashed on them. */
export async function crashOnVolume(cluster: RaftClusterUnderTest, pod: string): Promise<void> {
  const { kubectl } = cluster;
  await runInMember(cluster, pod, 'for (const name of fs.readdirSync("/data")) fs.chmodSync("/data/" + name, 0)');
  await kubectl.run(['delete', 'pod', pod]);
  await eventually(
    `${pod} to crash`,
    120_000,
    async () => (await kubectl.get('pod', pod))?.status.containerStatuses[0].restartCount > 0,
  );
}

/** Runs `injectFault`, and waits until the pod has a new claim. */
export async function expectReplacement(
  cluster: RaftClusterUnderTest,
  pod: string,
  injectFault: () => Promise<void>,
): Promise<void> {
  const readClaimUid = async () => (await cluster.kubectl.get('pvc', `data-${pod}`))?.metadata.uid;
  const former = await readClaimUid();
  await injectFault();
  await untilCluster(
    cluster,
    `a new claim for ${pod}`,
    async () => ![former, undefined].includes(await readClaimUid()),
    360_000,
  );
}
