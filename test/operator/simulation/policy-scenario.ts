/**
 * Makes several simultaneous spec changes to a healthy cluster while policies reject some of the work. Two invariants
 * hold in every steady state:
 * - Progress: all work that can proceed is done.
 * - Visibility: a condition names all blocked work, with the API server's own reason.
 */

import { bytesText } from '../../../operator/api/quantity.ts';
import type { ConditionType } from '../../../operator/api/types.ts';
import { bytesOf, capacityOf, LARGEST, largestOf, requestedSize } from './disk-growth.ts';
import { BROKEN } from './images.ts';
import type { Fields } from './object-store.ts';
import { memberPods } from './pods.ts';
import { MIRROR, memberContainerOf, memoryLimitOf } from './policies.ts';
import { type Situation, wasTemplateRejected } from './progress/obstacles.ts';
import { extraTrialDelayMs, LONGEST_RETRY_MS } from './retry-checker.ts';
import { NAME, NAMESPACE, type StoredCluster } from './stored-cluster.ts';

export type Stage = Situation & {
  readonly cluster: StoredCluster;
  readonly trace: string[];
  readonly pick: <T>(items: readonly T[]) => T;
  readonly editSpec: (change: Fields) => void;
  /** Advances time by `afterMs`, then runs until the cluster is steady. The operator is not restarted. */
  readonly settle: (afterMs?: number) => Promise<void>;
  /** Restarts the operator with another image and its newest data format, then runs until the cluster is steady. */
  readonly upgradeOperator: (image: string, format?: number) => Promise<void>;
  /** Runs until the cluster matches its spec; see progress/progress-checker.ts. */
  readonly mustReachSpec: () => Promise<void>;
};

/** Longer than both the progress deadline and the downtime after which a member is replaced. */
const LONG_MS = 900_000;
const LARGE_LIMIT = { resources: { limits: { memory: '2Gi' } } };

export async function changeUnderPolicies(stage: Stage): Promise<void> {
  const { store, cluster, policies, trace, pick, editSpec, settle } = stage;
  const maybe = (): boolean => pick([true, false]);
  for (let count = pick([1, 2]); count > 0; count--) trace.push(`policy: ${policies.impose(pick)}`);
  const pod = pick(memberPods(store)).metadata.name;
  const accident = pick(['none', 'pod is deleted', 'is out of memory']);
  trace.push(`accident of ${pod}: ${accident}`);
  if (accident === 'pod is deleted') store.delete('Pod', NAMESPACE, pod, {}, true);
  if (accident === 'is out of memory') policies.memoryNeed = { pod, bytes: bytesOf('1.5Gi') };
  const doubled = 2 * largestOf(store.list('PersistentVolumeClaim'));
  const grows = doubled <= bytesOf(LARGEST);
  if (grows) editSpec({ storage: { size: bytesText(doubled) } });
  if (maybe()) editSpec(LARGE_LIMIT);
  if (maybe()) editSpec({ replicas: (cluster.spec()['replicas'] as number) + 1 });
  await settle();
  editSpec({ authentication: 'Enabled' });
  await checkInvariants(stage, LONG_MS);
  if (grows && cluster.status().conditions?.some(({ reason }) => reason === 'GrowthRefused') === true) {
    editSpec({ storage: { size: cluster.status().requestedSize } });
    await checkInvariants(stage, 0);
  }
  trace.push('the policies are lifted');
  policies.lift();
  if (policies.memoryNeed !== null) editSpec(LARGE_LIMIT);
  await checkInvariants(stage, 60_000);
  await mustHaveRecovered(stage);
}

/** The mirror lacks the operator's new image. The next operator upgrade must repair the pod that received it. */
export async function upgradeBehindMirror(stage: Stage): Promise<void> {
  stage.editSpec({ image: null });
  await stage.upgradeOperator(BROKEN);
  mustBeNamed(stage, 'Ready', `${MIRROR}${BROKEN}`);
  await stage.upgradeOperator('operator:2');
  const stale = memberPods(stage.store).find((pod) => !memberContainerOf(pod['spec'] as Fields).image.endsWith(':2'));
  if (stale !== undefined) starved(stage, `the upgrade of ${stale.metadata.name}`);
  await mustHaveRecovered(stage);
}

async function checkInvariants(stage: Stage, afterMs: number): Promise<void> {
  const { store, members, policies, settle } = stage;
  await settle(afterMs);
  if (wasTemplateRejected(stage) && members.votersOf(members.clusterId()).length > 2) {
    policies.rejectedTemplates.clear();
    await settle(LONGEST_RETRY_MS + extraTrialDelayMs(stage.cluster));
  }
  // Only requests that are rejected again in the steady state count as blocked.
  policies.refusals.clear();
  await settle();
  for (const refusal of policies.refusals) mustBeNamed(stage, 'Degraded', refusal);
  const killed = memberPods(store).find((pod) => policies.isOutOfMemory(pod));
  if (killed !== undefined) mustBeNamed(stage, 'MemorySufficient', `${killed.metadata.name} ran out of memory`);
  checkProgress(stage, killed !== undefined);
}

function checkProgress(stage: Stage, isMemberKilled: boolean): void {
  const { store, cluster, members, policies } = stage;
  const spec = cluster.spec() as { replicas: number; resources: { limits: { memory: string } } };
  const id = cluster.status().clusterID ?? '';
  const isRefused = (text: string): boolean => [...policies.refusals].some((refusal) => refusal.includes(text));
  for (const { name } of members.rafts.get(id)?.members ?? []) {
    const claim = store.get('PersistentVolumeClaim', NAMESPACE, `data-${name}`)!;
    const missing = bytesOf(cluster.sizeAskedFor()) - bytesOf(requestedSize(claim));
    if (missing > 0 && policies.hasStorageFor(missing)) starved(stage, `the expansion of data-${name}`);
  }
  if (!members.hasQuorum(id)) return;
  if (members.rafts.get(id)?.isAuthEnabled !== true) starved(stage, 'authentication');
  // With a member down, a restart or a change of voters may be unsafe.
  if (isMemberKilled || isRefused('pods "')) return;
  const limit = bytesOf(spec.resources.limits.memory);
  const outdated = memberPods(store).find((pod) => memoryLimitOf(pod['spec'] as Fields) !== limit);
  // The PodDisruptionBudget already counts the voters of a scale-up, so an unfinished scale-up may block all evictions.
  const voters = members.votersOf(id).length;
  const mayEvict = !policies.denies('evictions') && (voters === spec.replicas || voters - 1 > spec.replicas / 2);
  // A rejection counts only if the retry was rejected too, or if the cluster is too small to retry.
  if (outdated !== undefined && mayEvict && !wasTemplateRejected(stage))
    starved(stage, `the restart of ${outdated.metadata.name}`);
  if (voters !== spec.replicas && canJoin(stage, `${NAME}-${spec.replicas - 1}`)) starved(stage, 'scaling');
}

/** Whether the policies allow a new member an annotated volume as large as the smallest existing one. */
function canJoin({ store, cluster, members, policies }: Stage, name: string): boolean {
  const claimOf = (pod: string) => store.get('PersistentVolumeClaim', NAMESPACE, `data-${pod}`);
  const claim = claimOf(name);
  if (claim === null) return ![...policies.refusals].some((refusal) => refusal.includes(`"data-${name}"`));
  const { members: others = [] } = members.rafts.get(cluster.status().clusterID ?? '') ?? {};
  const needed = Math.min(...others.map((other) => capacityOf(claimOf(other.name)!)));
  return !policies.denies('claim annotations') && policies.hasStorageFor(needed - bytesOf(requestedSize(claim)));
}

async function mustHaveRecovered({ cluster, mustReachSpec }: Stage): Promise<void> {
  await mustReachSpec();
  const degraded = cluster.status().conditions?.find(({ type }) => type === 'Degraded');
  if (degraded?.status !== 'False') throw new Error(`not recovered: ${degraded?.message}`);
}

function mustBeNamed({ cluster }: Stage, type: ConditionType, reason: string): void {
  const { message = '' } = cluster.status().conditions?.find((condition) => condition.type === type) ?? {};
  if (!message.includes(reason)) throw new Error(`${type} does not say "${reason}", but "${message}"`);
}

function starved({ cluster }: Stage, work: string): never {
  throw new Error(`${work} could proceed, but is starved: ${JSON.stringify(cluster.status().plan)}`);
}
