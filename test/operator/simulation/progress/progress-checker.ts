/**
 * Checks that the operator finishes its work in bounded time:
 * - Without an obstacle, the cluster becomes Ready with its spec, and then stops changing.
 * - With a spec that cannot run, the cluster regains its quorum and replaces dead members before anyone reverts the edit.
 * - With any obstacle, the status gives advice, and following it leads to Ready.
 */
import { annotations, parsePodName } from '../../../../operator/api/names.ts';
import type { AdminStage } from '../administrator/stage.ts';
import { hasExpiredCertificate } from '../certificates.ts';
import { isTooLarge, nodeOf } from '../nodes.ts';
import type { Live } from '../object-store.ts';
import { findClaim, memberPods, podImage, requestedMillicores } from '../pods.ts';
import { extraTrialDelayMs } from '../retry-checker.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { followAdvice } from './advice.ts';
import { findObstacles, type Obstacle } from './obstacles.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/**
 * How far the clock jumps each time that the cluster is idle. The sum bounds the wait. The first jumps are shorter than
 * the timeouts of the operator and of Kubernetes, so that these expire in their real order.
 */
const PAUSES_MS = [0, 0, 0, 0, 0, 4, 4, 4, 4, 4, 15, 15, 15, 15, 60, 60, 60, 60, 60, 60].map((n) => n * MINUTE_MS);
const MAX_INTERVENTIONS = 20;
const DEFAULT_MILLICORES = 100;

export async function mustReachSpec(stage: AdminStage): Promise<void> {
  for (let count = 0; count < MAX_INTERVENTIONS; count++) if ((await awaitOperator(stage)) === 'Done') return;
  throw failure(stage, `following the advice does not help with: ${findObstacles(stage).join(', ')}`);
}

async function awaitOperator(stage: AdminStage): Promise<'Done' | 'Helped'> {
  let problem: string | null = null;
  for (const pauseMs of PAUSES_MS) {
    await stage.settleUnattended(pauseMs < HOUR_MS ? pauseMs : pauseMs + extraTrialDelayMs(stage.cluster));
    problem = differenceFromSpec(stage) ?? (await laterChange(stage));
    if (problem === null) return 'Done';
    const found = findObstacles(stage);
    if (found.length === 0) continue;
    problem = neglectedDuty(stage, found);
    if (problem !== null) continue;
    // One obstacle may hide the remedy for another, so the order varies.
    for (const obstacle of [stage.pick(found), ...found]) if (await followAdvice(stage, obstacle)) return 'Helped';
    problem = `the status has no advice for: ${found.join(', ')}`;
  }
  throw failure(stage, problem!);
}

function differenceFromSpec({ store, cluster, checker, spec, wantedTemplate }: AdminStage): string | null {
  const pods = memberPods(store);
  if (spec().replicas === 0) return pods.length === 0 ? null : 'the cluster does not hibernate';
  const difference = checker.differenceFromSpec();
  if (difference !== null) return difference;
  const templateHash = (pod: Live) => pod.metadata.annotations?.[annotations.templateHash];
  for (const pod of pods) {
    const wanted = wantedTemplate(parsePodName(NAME, pod.metadata.name)!.set) as Live;
    if (templateHash(pod) !== templateHash(wanted) || !podImage(pod).endsWith(podImage(wanted)))
      return `${pod.metadata.name} does not get the template of the spec`;
  }
  const [job] = store.list('Job');
  if (job !== undefined) return `Job ${job.metadata.name} is left behind`;
  const ready = cluster.status().conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' ? null : `the cluster matches its spec, but is not Ready: ${ready?.message}`;
}

async function laterChange({ store, settleUnattended }: AdminStage): Promise<string | null> {
  const before = store.state;
  await settleUnattended(HOUR_MS);
  return store.state === before ? null : 'the cluster matches its spec, but keeps changing';
}

/** Describes the work that the obstacles do not excuse; null if it is done. */
function neglectedDuty(stage: AdminStage, found: readonly Obstacle[]): string | null {
  const { store, members, spec } = stage;
  const id = members.clusterId();
  const voters = members.votersOf(id);
  const areEdits = found.every((one) => one === 'Insufficient capacity' || one === 'Spec that cannot run');
  if (voters.length === 0 || spec().replicas === 0 || !areEdits || mountsExpiredCertificate(stage)) return null;
  if (!members.hasQuorum(id) && hasRoomForMembers(stage)) return 'an edit that cannot run costs the quorum';
  if (found.includes('Insufficient capacity')) {
    const budget = store.get('PodDisruptionBudget', NAMESPACE, NAME)?.['status'] as { disruptionsAllowed?: number };
    const canSpareOne = voters.length >= 3 && voters.every((voter) => members.isAlive(id, voter));
    return canSpareOne && budget?.disruptionsAllowed === 0 ? 'all voters are healthy, but no drain can proceed' : null;
  }
  const dead = voters.find(
    ({ name }) => members.directories.get(findClaim(store, name)?.metadata.uid ?? '')?.isDamaged,
  );
  return dead === undefined ? null : `an edit that cannot run keeps ${dead.name} from being replaced`;
}

/** If so, the previous template cannot run either. */
function mountsExpiredCertificate({ store }: AdminStage): boolean {
  return memberPods(store).some((pod) => hasExpiredCertificate(store, pod));
}

/** Whether the current members fit with the CPU request that they had before any edit, which a webhook may have set. */
function hasRoomForMembers({ store, members, nodes, policies, wantedTemplate }: AdminStage): boolean {
  const template = wantedTemplate('Voters');
  const millicores = Math.max(DEFAULT_MILLICORES, isTooLarge(template) ? 0 : requestedMillicores(template));
  const pods = memberPods(store).filter((pod) => nodeOf(pod) !== '');
  const voters = members.votersOf(members.clusterId()).map(({ name }) => name);
  const names = [...new Set([...voters, ...pods.map(({ metadata }) => metadata.name)])];
  return (
    names.length * millicores <= policies.quotaMillicores &&
    [template, ...pods].every((one) => nodes.canPlace(names, one))
  );
}

function failure({ cluster }: AdminStage, problem: string): Error {
  return new Error(`no progress: ${problem}: ${JSON.stringify(cluster.status().plan)}`);
}
