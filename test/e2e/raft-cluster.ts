/** A RaftCluster in its own namespace, and queries on it for tests. */
import { randomBytes } from 'node:crypto';
import type { TestContext } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import type { RaftClusterSpecInput } from '../../operator/api/types.ts';
import { type Environment, readEnvironment } from './environment.ts';
import { eventually, Kubectl, type KubeJson } from './kubectl.ts';
import { Traffic, type TrafficOptions } from './traffic.ts';

export type RaftClusterUnderTest = {
  readonly environment: Environment;
  readonly name: string;
  readonly kubectl: Kubectl;
};

/** Creates a namespace that is deleted when the test ends. */
export async function useNamespace(t: TestContext): Promise<RaftClusterUnderTest> {
  const environment = readEnvironment();
  const namespace = `quorate-e2e-${randomBytes(4).toString('hex')}`;
  const kubectl = new Kubectl(environment.context, namespace);
  await createNamespace(kubectl);
  const cluster = { environment, name: 'db', kubectl };
  t.after(() => kubectl.run(['delete', 'namespace', namespace, '--ignore-not-found', '--wait=false']));
  return cluster;
}

export async function createNamespace(kubectl: Kubectl): Promise<void> {
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: kubectl.namespace, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
  });
}

export function manifest(name: string, spec: RaftClusterSpecInput): object {
  return { apiVersion: 'quorate.dev/v1', kind: 'RaftCluster', metadata: { name }, spec };
}

/** The manifest of a PersistentVolumeClaim for backups. */
export function volumeClaim(name: string, storage = '64Mi'): object {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
  };
}

/** Applies the RaftCluster and waits until it is Ready with all voters. */
export async function createCluster(cluster: RaftClusterUnderTest, spec: RaftClusterSpecInput): Promise<void> {
  await cluster.kubectl.apply(manifest(cluster.name, spec));
  await isSettled(cluster);
}

export function startTraffic(cluster: RaftClusterUnderTest, options: TrafficOptions = {}): Promise<Traffic> {
  return Traffic.start(cluster.kubectl, cluster.environment.image, cluster.name, options);
}

export async function readCluster({ kubectl, name }: RaftClusterUnderTest): Promise<KubeJson> {
  const found = await kubectl.get('raftcluster', name);
  if (found === null) throw new Error(`RaftCluster ${name} is gone`);
  return found;
}

export async function changeSpec({ kubectl, name }: RaftClusterUnderTest, spec: object): Promise<void> {
  await kubectl.patch('raftcluster', name, { spec });
}

export function conditionOf(
  object: KubeJson,
  type: string,
): { status: string; reason: string; message: string } | null {
  const conditions = (object.status?.conditions ?? []) as {
    type: string;
    status: string;
    reason: string;
    message: string;
  }[];
  return conditions.find((condition) => condition.type === type) ?? null;
}

/** Whether a condition of a RaftCluster, a pod or a node is true. */
export function isConditionTrue(object: KubeJson, type: string): boolean {
  return conditionOf(object, type)?.status === 'True';
}

/**
 * Waits until the latest spec is fully reconciled: the RaftCluster is Ready, has all voters, and has no pending action.
 */
export function isSettled(cluster: RaftClusterUnderTest, timeoutMs = 180_000): Promise<KubeJson> {
  return eventually(
    `RaftCluster ${cluster.name} to be whole and at rest`,
    timeoutMs,
    async () => {
      const object = await readCluster(cluster);
      const { spec, status = {}, metadata } = object;
      const isDone =
        status.observedGeneration === metadata.generation &&
        isConditionTrue(object, 'Ready') &&
        isConditionTrue(object, 'MembersUpToDate') &&
        status.plan?.action === 'Steady' &&
        status.voters === `${spec.replicas}/${spec.replicas}`;
      return isDone ? object : null;
    },
    () => describe(cluster),
  );
}

/** Waits until `check` accepts the RaftCluster. */
export function untilCluster(
  cluster: RaftClusterUnderTest,
  what: string,
  check: (object: KubeJson) => unknown,
  timeoutMs = 120_000,
): Promise<KubeJson> {
  return eventually(
    what,
    timeoutMs,
    async () => {
      const object = await readCluster(cluster);
      return (await check(object)) ? object : null;
    },
    () => describe(cluster),
  );
}

/** The status reported by the member in a pod. */
export async function memberStatus(cluster: RaftClusterUnderTest, pod: string): Promise<ApiStatus> {
  return JSON.parse(await readMember(cluster, pod, '/v1/status')) as ApiStatus;
}

/** The body of a successful GET request to a member's client port. */
export function readMember(cluster: RaftClusterUnderTest, pod: string, path: string): Promise<string> {
  const { kubectl, environment } = cluster;
  if (!environment.enforcesNetworkPolicies)
    return kubectl.read(`/api/v1/namespaces/${kubectl.namespace}/pods/${pod}:2379/proxy${path}`);
  // The default policy blocks the pod proxy, which is much cheaper than a process for each request.
  const program = `fetch('http://127.0.0.1:2379' + process.argv[1]).then(async (response) => {
    if (!response.ok) throw new Error(await response.text());
    console.log(await response.text());
  })`;
  return runInMember(cluster, pod, program, path);
}

/** Runs a Node script in a member's pod, and returns its output. */
export async function runInMember(
  { kubectl }: RaftClusterUnderTest,
  pod: string,
  program: string,
  ...args: readonly string[]
): Promise<string> {
  return (await kubectl.run(['exec', pod, '-c', 'member', '--', 'node', '-e', program, ...args])).trim();
}

/** The name of the leader's pod. */
export function leaderOf(cluster: RaftClusterUnderTest): Promise<string> {
  return eventually('a leader', 60_000, async () => {
    const { spec } = await readCluster(cluster);
    for (let ordinal = 0; ordinal < spec.replicas; ordinal++) {
      const pod = `${cluster.name}-${ordinal}`;
      const status = await memberStatus(cluster, pod).catch(() => null);
      if (status?.role === 'Leader') return pod;
    }
    return null;
  });
}

export function podsOf({ kubectl, name }: RaftClusterUnderTest): Promise<readonly KubeJson[]> {
  return kubectl.list('pods', `quorate.dev/cluster=${name}`);
}

/** The result changes when a pod is replaced or starts to terminate. */
export async function podUids(cluster: RaftClusterUnderTest): Promise<readonly string[]> {
  return (await podsOf(cluster)).map(({ metadata }) => `${metadata.uid} ${metadata.deletionTimestamp}`);
}

export async function claimUids({ kubectl }: RaftClusterUnderTest): Promise<readonly string[]> {
  return (await kubectl.list('pvc')).map(({ metadata }) => metadata.uid);
}

/** Evicts a pod as a drain does, retrying while the budget refuses. Resolves when the pod is gone. */
export async function evict(cluster: RaftClusterUnderTest, pod: string): Promise<void> {
  const { kubectl } = cluster;
  const path = `/api/v1/namespaces/${kubectl.namespace}/pods/${pod}/eviction`;
  const eviction = JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod } });
  const { uid } = (await kubectl.get('pod', pod))!.metadata;
  await eventually(
    `the budget to allow the eviction of ${pod}`,
    180_000,
    () => kubectl.run(['create', '--raw', path, '-f', '-'], eviction),
    () => describe(cluster),
    5_000,
  );
  await eventually(`${pod} to stop`, 120_000, async () => (await kubectl.get('pod', pod))?.metadata.uid !== uid);
}

/** The operator's blockers come first, because the run summary shows only the first lines of a failure. */
async function describe(cluster: RaftClusterUnderTest): Promise<string> {
  const { kubectl, name } = cluster;
  const parts = await Promise.all([
    readCluster(cluster).then(whyNotAtRest, String),
    kubectl.run(['get', 'pods,pvc,statefulsets,pdb', '-o', 'wide']).catch(String),
    describeUnreadyMembers(cluster).catch(String),
    kubectl.run(['get', 'raftcluster', name, '-o', 'yaml']).catch(String),
    kubectl.run(['get', 'events', '--sort-by=.lastTimestamp']).catch(String),
  ]);
  return parts.join('\n---\n');
}

/** The kubelet's events have only the probe's status code, and the logs disappear with the namespace. */
async function describeUnreadyMembers(cluster: RaftClusterUnderTest): Promise<string> {
  const unready = (await podsOf(cluster)).filter((pod) => !isConditionTrue(pod, 'Ready'));
  const probe = "fetch('http://127.0.0.1:2381/readyz').then((response) => response.text()).then(console.log)";
  const parts = unready.flatMap(({ metadata: { name } }) => [
    runInMember(cluster, name, probe).then((checks) => `${name}: ${checks}`, String),
    cluster.kubectl.run(['logs', name, '-c', 'member', '--tail=30']).catch(String),
  ]);
  return (await Promise.all(parts)).join('\n');
}

function whyNotAtRest(object: KubeJson): string {
  const { metadata, status } = object;
  return [
    `generation ${metadata.generation}, observed ${status?.observedGeneration}, voters ${status?.voters}`,
    `plan: ${JSON.stringify(status?.plan)}`,
    ...['Ready', 'MembersUpToDate'].map((type) => JSON.stringify(conditionOf(object, type))),
  ].join('\n');
}
