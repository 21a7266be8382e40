/**
 * One simulated run, fully determined by its seed. A cluster is bootstrapped and used under faults, and must not
 * violate any invariant. Then the faults end, and the cluster must make progress again. Finally, a second
 * cluster goes through an incident (incidents/incidents.ts). In the liveness mode, the faults end only for a
 * quorum instead (liveness/healthy-quorum.ts).
 */

import { Admin } from './actors/admin.ts';
import { Backup } from './actors/backup.ts';
import { BareMajority } from './actors/bare-majority.ts';
import { sleep } from './actors/calls.ts';
import { DiskLossBudget } from './actors/disk-loss-budget.ts';
import { Faults } from './actors/faults.ts';
import { LeaseBurst } from './actors/lease-burst.ts';
import { LogArchiver } from './actors/log-archiver.ts';
import { runLongPartition } from './actors/long-partition.ts';
import { replayAndCheck } from './actors/point-in-time-restores.ts';
import { PrefixClient } from './actors/prefixes.ts';
import { QuorumLoss } from './actors/quorum-loss.ts';
import { QuotaAlarm } from './actors/quota-alarm.ts';
import { restoredCluster } from './actors/restored-cluster.ts';
import { RestrictedClient } from './actors/restricted-client.ts';
import { StreamClient } from './actors/stream-client.ts';
import { UserAdmin } from './actors/user-admin.ts';
import { watchBurst } from './actors/watch-burst.ts';
import { Watcher } from './actors/watcher.ts';
import { Client } from './actors/workload.ts';
import { Cluster } from './cluster.ts';
import { INCIDENTS, runIncident } from './incidents/incidents.ts';
import { adaptForLiveness, demandLiveness } from './liveness/healthy-quorum.ts';
import { longestDelayMs } from './machine/links.ts';
import { drawPlan, type Plan } from './plan.ts';
import { synchronously } from './scheduler.ts';
import { World } from './world.ts';

export type Mode = 'Members' | 'Liveness';

export type SimulationResult = {
  readonly seed: string;
  readonly plan: Plan;
  /** The violated invariant, or null. */
  readonly failure: string | null;
  readonly lastLines: readonly string[];
  /** Digest of the whole trace: equal seeds have equal digests. */
  readonly digest: string;
  readonly stepCount: number;
  readonly simulatedMs: number;
  readonly counts: ReadonlyMap<string, number>;
};

/** @param listener receives each trace line as it is written */
export function simulate(
  seed: string,
  listener: ((line: string) => void) | null = null,
  mode: Mode = 'Members',
): Promise<SimulationResult> {
  return synchronously(() => {
    const world = new World(seed, listener);
    const drawn = drawPlan(world.random.fork('plan'));
    const plan = mode === 'Liveness' ? adaptForLiveness(drawn) : drawn;
    const onRejection = (error: unknown): void =>
      world.fail(`a rejection was not handled: ${(error as Error)?.stack ?? error}`);
    process.on('unhandledRejection', onRejection);
    try {
      run(new Cluster(world, plan), mode);
      if (world.failure === null && mode === 'Members')
        runIncident(world, plan, world.random.fork('incidents').pick(Object.keys(INCIDENTS)));
    } catch (error) {
      world.fail(`the simulation threw: ${(error as Error).stack}`);
    } finally {
      process.off('unhandledRejection', onRejection);
    }
    const { failure, trace, scheduler, counts } = world;
    const lastLines = trace.lastLines(60);
    return {
      seed,
      plan,
      failure,
      lastLines,
      digest: trace.digest(),
      stepCount: scheduler.stepCount,
      simulatedMs: scheduler.nowMs,
      counts,
    };
  });
}

function run(cluster: Cluster, mode: Mode): void {
  const { world, plan } = cluster;
  const backup = plan.disaster === 'Restore' ? new Backup(cluster) : null;
  live(cluster, () => cluster.form(), backup, mode);
  if (world.failure !== null) return;
  cluster.end();
  if (backup === null) return;
  const restored = restoredCluster(cluster, backup.content!);
  if (world.failure === null) live(restored.cluster, restored.form, null, mode);
  if (world.failure === null) restored.cluster.end();
}

/** @param form resolves when the cluster is ready for use */
function live(cluster: Cluster, form: () => Promise<void>, backup: Backup | null, mode: Mode): void {
  const { world, plan } = cluster;
  const losses = new DiskLossBudget(cluster);
  const faults = new Faults(cluster, losses);
  const admin = new Admin(cluster, losses);
  const clients = [
    ...Array.from({ length: plan.clientCount }, (_, at) => new Client(cluster, `c${at}`)),
    ...Array.from(
      { length: plan.bursts.keysPerPrefix > 0 ? plan.bursts.prefixClients : 0 },
      (_, at) => new PrefixClient(cluster, `p${at}`, faults),
    ),
    ...(plan.bursts.leases > 0 ? [new LeaseBurst(cluster, faults)] : []),
    ...(plan.hasAuth ? [new UserAdmin(cluster), new RestrictedClient(cluster)] : []),
  ];
  const alarm = plan.backendQuotaBytes === null ? null : new QuotaAlarm(cluster);
  const watchers = [
    ...Array.from({ length: plan.watcherCount }, (_, at) => new Watcher(cluster, `w${at}`)),
    ...watchBurst(cluster),
    ...Array.from({ length: plan.streamCount }, (_, at) => new StreamClient(cluster, `s${at}`)),
  ];
  const logArchiver = new LogArchiver(cluster);
  const quorumLoss = new QuorumLoss(cluster, faults, losses);
  const others = [backup, alarm, plan.disaster === 'QuorumLoss' ? quorumLoss : null].filter((actor) => actor !== null);
  faults.start();
  let isBootstrapped = false;
  void form().then(() => {
    isBootstrapped = true;
    for (const actor of [...clients, ...watchers, logArchiver, admin, ...others]) void actor.run();
  });
  cluster.run(world.nowMs + plan.durationMs, () => false);
  if (world.failure !== null) return;

  world.trace.add('faults end');
  faults.stop();
  admin.isQuiet = true;
  if (alarm !== null) alarm.isQuiet = true;
  for (const client of clients) client.isIdle = true;
  for (const watcher of watchers) watcher.isEager = true;
  if (mode === 'Liveness') {
    for (const actor of [...clients, ...watchers, logArchiver, admin]) actor.isStopped = true;
    faults.cancelHealing();
    if (demand(cluster, 'the cluster is bootstrapped', () => isBootstrapped)) demandLiveness(cluster);
    return;
  }
  if (!demand(cluster, 'a backup completes', () => backup === null || backup.content !== null)) return;
  if (!demand(cluster, 'a lost quorum is recovered', () => quorumLoss.isSettled)) return;
  if (!demand(cluster, 'returning members of the old cluster are rejected', () => quorumLoss.areLeftOversGone)) return;
  if (plan.disaster === 'BareMajority' && !demandFromMajority(cluster, losses)) return;
  demandProgress(cluster, admin, clients, watchers, logArchiver);
  if (world.failure !== null || backup === null) return;
  let isChecked = false;
  void replayAndCheck(cluster, backup.content!, logArchiver).then(() => {
    isChecked = true;
  });
  demand(cluster, 'the archived log is restored', () => isChecked);
}

/** How long a healthy cluster may take for each step, in simulated time. */
const CLIENT_ELECTION_TIMEOUTS = 40;
const MAX_WAIT_MS = 20_000;
/** The timeout multiplier for lease expiry on networks that can lose leaders even without faults. */
const LEASE_TIMEOUT_FACTOR = 20;

function demand(cluster: Cluster, what: string, isDone: () => boolean, timeoutFactor = 1): boolean {
  const { world, plan } = cluster;
  const maxWaitMs = MAX_WAIT_MS + CLIENT_ELECTION_TIMEOUTS * plan.electionTimeoutMs;
  if (cluster.run(world.nowMs + timeoutFactor * maxWaitMs, isDone)) return true;
  if (world.failure === null) world.fail(`no progress without faults: ${what}`);
  return false;
}

/**
 * Each new leader may restart a lease's TTL, so the lease expires only when one leader lasts for the full TTL. That can
 * take many leaders if a single slow frame can separate a leader from its quorum for an election timeout.
 */
function demandEndOfLeases(cluster: Cluster): boolean {
  const { plan, observers } = cluster;
  const mayLoseLeaders = longestDelayMs(plan.network) >= plan.electionTimeoutMs;
  const haveEnded = (): boolean => observers.oracle.model.leases.size === 0;
  const timeoutFactor = mayLoseLeaders ? LEASE_TIMEOUT_FACTOR : 1;
  return demand(cluster, 'leases without keep-alives expire', haveEnded, timeoutFactor);
}

function demandFromMajority(cluster: Cluster, losses: DiskLossBudget): boolean {
  const hasLeader = (): boolean => cluster.machines.some(({ member }) => member?.replica?.leadership.duties != null);
  if (!demand(cluster, 'a leader is elected', hasLeader)) return false;
  const majority = new BareMajority(cluster, losses);
  if (!majority.begin()) return cluster.world.failure === null;
  const hasGoneOn = demand(cluster, 'a bare majority elects a leader and makes progress', () => majority.hasGoneOn);
  majority.end();
  return hasGoneOn;
}

function demandProgress(
  cluster: Cluster,
  admin: Admin,
  clients: readonly { isStopped: boolean }[],
  watchers: readonly (Watcher | StreamClient)[],
  logArchiver: LogArchiver,
): void {
  const { observers } = cluster;
  const members = (): readonly { readonly applied: number; readonly isMember: boolean }[] => {
    const listed = cluster.newestMembership()?.members ?? [];
    return listed.map(({ id }) => {
      const replica = cluster.replicaOf(id);
      return { applied: replica?.state.store?.appliedIndex ?? 0, isMember: replica?.state.isMember ?? false };
    });
  };
  if (!demand(cluster, 'lost members are replaced, learners promoted', () => admin.isContent())) return;
  if (!demand(cluster, 'every member is up', () => members().length > 0 && members().every(({ isMember }) => isMember)))
    return;
  for (const client of clients) client.isStopped = true;
  runLongPartition(cluster, cluster.machines);
  const served = new Set<number>();
  void writeThroughEach(cluster, served);
  const isServedByAll = (): boolean => cluster.newestMembership()?.members.every(({ id }) => served.has(id)) ?? false;
  if (!demand(cluster, 'a write through each member is acknowledged', isServedByAll)) return;
  if (!demandEndOfLeases(cluster)) return;
  const { model } = observers.oracle;
  if (
    !demand(cluster, 'watchers receive all events', () =>
      watchers.every(({ seenRevision }) => seenRevision >= model.revision),
    )
  )
    return;
  for (const watcher of watchers) watcher.isStopped = true;
  const isAllApplied = (): boolean => new Set(members().map(({ applied }) => applied)).size === 1;
  if (!demand(cluster, 'all members apply everything', isAllApplied)) return;
  // An in-flight write may still be committed, and its revision may be restored.
  demand(cluster, 'the archive has everything', () => logArchiver.nextIndex > observers.oracle.history.lastIndex);
  logArchiver.isStopped = true;
}

/** Writes through each member. An earlier request may still change the membership, so the final membership counts. */
async function writeThroughEach(cluster: Cluster, served: Set<number>): Promise<void> {
  const client = new Client(cluster, 'last');
  for (;;) {
    for (const machine of cluster.running()) {
      const id = machine.memberId;
      if (id !== null && !served.has(id) && (await client.put(machine))) served.add(id);
    }
    await sleep(cluster.world, 20);
  }
}
