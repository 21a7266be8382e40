/**
 * Generates a run's plan from its seed. Each run has its own mix of faults (swarm testing, Groce 2012), because an
 * always-on fault hides bugs that need long periods without it.
 */
import type { CompactionPolicy } from '../../node/server/api/options.ts';
import { THRESHOLDS } from '../../node/store/engine/thresholds.ts';
import type { DiskSettings } from './machine/disk.ts';
import type { LinkSettings } from './machine/links.ts';
import { drawLocalThresholds, type LocalThresholds } from './machine/thresholds.ts';
import type { Random } from './random.ts';

/** The mean time between two faults of a kind, in simulated milliseconds; null turns it off. */
export type FaultRates = {
  readonly crash: number | null;
  /** A crash in the middle of a chosen kind of disk operation. */
  readonly crashPoint: number | null;
  /** A fault in the sender or receiver immediately after a chosen kind of message is sent. */
  readonly messagePoint: number | null;
  readonly crashAll: number | null;
  readonly pause: number | null;
  /** Any set of members is paused at once, which may leave no quorum. */
  readonly pauseTogether: number | null;
  readonly partition: number | null;
  /** The leader is temporarily partitioned. The other members notice immediately, but the leader does not. */
  readonly depose: number | null;
  /** The links from one machine become narrow, or one of their two connections stalls. */
  readonly congestion: number | null;
  /** One machine moves far enough from the others that read rounds overlap. */
  readonly distance: number | null;
  readonly reset: number | null;
  readonly massReset: number | null;
  readonly cleanStop: number | null;
  readonly diskStall: number | null;
  /** The engine stalls writes temporarily while the rest of the disk keeps working. */
  readonly engineStall: number | null;
  /** A member's range cache shrinks or grows, as under memory pressure or after a resize. */
  readonly cacheResize: number | null;
  readonly diskFull: number | null;
  readonly syncError: number | null;
  readonly bitFlip: number | null;
  /** A block of the engine becomes unreadable while the member runs. */
  readonly damagedBlock: number | null;
  readonly wipe: number | null;
  readonly membership: number | null;
  readonly transfer: number | null;
};

export const REQUEST_KINDS = [
  'Put',
  'Delete',
  'CompareAndPut',
  'PutTwo',
  'Read',
  'SerializableRead',
  'PastRead',
  'Lease',
  'Compact',
  'RaiseRevision',
  'Increment',
  'PutThenDelete',
] as const;
export type RequestKind = (typeof REQUEST_KINDS)[number];

export type Plan = {
  readonly initialMemberCount: number;
  readonly machineCount: number;
  readonly clientCount: number;
  readonly watcherCount: number;
  /** The number of etcd watch streams, each with several watches. */
  readonly streamCount: number;
  /** The duration of the fault phase, excluding the fault-free phase after it. */
  readonly durationMs: number;
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly tickMs: number;
  /** How long a new single-member cluster listens before it serves. It is 0 except in incidents, as under the operator. */
  readonly listenMs: number;
  readonly maxLogBytes: number;
  readonly logTailBytes: number;
  /** The limit on a write's result. It decides whether an entry takes effect, so all members share it. */
  readonly maxResultBytes: number;
  /** Each process picks one of these, so members differ from each other and change with a restart. */
  readonly localThresholds: readonly LocalThresholds[];
  /** The probability that an engine read outlasts several ticks, each of which starts background work. */
  readonly slowReadChance: number;
  readonly maxLogSegmentBytes: number;
  readonly maxLogArchiveBytes: number;
  readonly maxValueBytes: number;
  readonly autoCompaction: CompactionPolicy;
  /** In random runs the quota is never reached. If there is one, an actor raises its alarm instead. */
  readonly backendQuotaBytes: number | null;
  readonly clockRateSpread: number;
  readonly thinkMs: number;
  /** The share of writes with an idempotency key. Every member computes and stores their results. */
  readonly idempotentChance: number;
  /** The relative frequency of each kind of client request. */
  readonly mixture: Readonly<Record<RequestKind, number>>;
  /** The maximum delay before a dead process is restarted. */
  readonly restartMs: number;
  readonly network: LinkSettings;
  readonly disk: DiskSettings;
  readonly faults: FaultRates;
  /** The run's disaster scenario, which happens at most once. */
  readonly disaster: Disaster;
  /** As with `quorate etcd`, members publish their client URLs, and a removed member leaves promptly. */
  readonly runsAsEtcd: boolean;
  readonly slowLeaderHandover: 'on' | 'off';
  readonly bursts: Bursts;
  /** Whether users and permissions change during the run, and a restricted client sends requests. */
  readonly hasAuth: boolean;
};

/** Burst sizes. They are 0 in most runs, to keep those runs fast. */
export type Bursts = {
  /** The maximum number of keys under each prefix that is filled and deleted as a whole. */
  readonly keysPerPrefix: number;
  /** The number of clients that work on these prefixes, unless `keysPerPrefix` is 0. */
  readonly prefixClients: number;
  /** The maximum number of leases that are granted together and expire simultaneously. */
  readonly leases: number;
  /** The number of watches on one member. */
  readonly watches: number;
};

/**
 * - `QuorumLoss`: most voters are permanently lost, and the cluster is recovered from one survivor.
 * - `Restore`: a backup is taken under load, and restored to a new cluster at the end.
 * - `BareMajority`: power fails at the end, and only a bare majority restarts.
 */
export type Disaster = 'None' | 'QuorumLoss' | 'Restore' | 'BareMajority';

/**
 * - `Lossy`: many dropped messages and few other faults, because crashes and elections mask message-level bugs.
 * - `Contested`: slow links, short timeouts and restarts during voting, which cause repeated contested elections.
 * - `Deposed`: clients send requests to leaders that do not yet know that they were replaced.
 */
const EMPHASES = ['None', 'None', 'None', 'Lossy', 'Contested', 'Deposed'] as const;

/**
 * The share of the runs without another emphasis that fill and delete prefixes in quick succession, under watch streams
 * and slow reads. They have few other faults, because races inside the store need members that keep serving.
 */
const BULK_CHANCE = 0.3;

const DISASTERS = ['None', 'BareMajority', 'BareMajority', 'QuorumLoss', 'Restore'] as const;

export function drawPlan(random: Random): Plan {
  const mixture = drawMixture(random);
  const disaster = random.pick(DISASTERS);
  // A recovery and a restore apply entries outside a member, with the production limit.
  const isLimitShrunk = disaster === 'None' || disaster === 'BareMajority';
  const plan = isLimitShrunk ? { ...mixture, maxResultBytes: random.pick([150, 400, 1_000]) } : mixture;
  if (disaster !== 'QuorumLoss' && disaster !== 'BareMajority') return { ...plan, disaster };
  const initialMemberCount =
    disaster === 'QuorumLoss' ? Math.max(2, plan.initialMemberCount) : random.pick([2, 4, 4, 5]);
  // The permission checker follows one history, and a quorum loss starts a second one.
  const hasAuth = plan.hasAuth && disaster !== 'QuorumLoss';
  return {
    ...plan,
    disaster,
    hasAuth,
    initialMemberCount,
    machineCount: Math.max(initialMemberCount, plan.machineCount),
  };
}

function drawMixture(random: Random): Omit<Plan, 'disaster'> {
  const emphasis = random.pick(EMPHASES);
  const isLossy = emphasis === 'Lossy';
  const isContested = emphasis === 'Contested';
  const isDeposed = emphasis === 'Deposed';
  const isBulk = emphasis === 'None' && random.fork('bulk').chance(BULK_CHANCE);
  const areFaultsFew = isLossy || isDeposed || isBulk;
  const initialMemberCount = random.pick(emphasis === 'None' ? [1, 2, 3, 3, 3, 3, 4, 5, 5] : [3, 3, 4, 5, 5]);
  const electionTimeoutMs = random.pick(
    { None: [150, 300, 1000], Lossy: [150, 300, 1000], Contested: [150], Deposed: [300, 1000] }[emphasis],
  );
  const isHarsh = isLossy || random.chance(0.3);
  const often = (probability: number, leastMs: number, mostMs: number): number | null =>
    random.chance(areFaultsFew ? probability / 10 : probability) ? random.between(leastMs, mostMs) : null;
  const engineStalls = random.fork('engineStall');
  return {
    initialMemberCount,
    machineCount: Math.min(7, initialMemberCount + random.pick([0, 1, 2])),
    clientCount: random.integer(2, 5),
    watcherCount: random.integer(0, 2),
    streamCount: isBulk ? 3 : random.fork('streams').pick([0, 0, 1]),
    durationMs: random.pick([2_000, 4_000, 8_000]),
    electionTimeoutMs,
    heartbeatIntervalMs: electionTimeoutMs / 10,
    listenMs: 0,
    tickMs: electionTimeoutMs / 20,
    ...random.pick([
      { maxLogBytes: 4_000, logTailBytes: 0, maxLogSegmentBytes: 4_096 },
      { maxLogBytes: 8_000, logTailBytes: 2_000, maxLogSegmentBytes: 4_096 },
      { maxLogBytes: 20_000, logTailBytes: 5_000, maxLogSegmentBytes: 8_192 },
      { maxLogBytes: 1_000_000, logTailBytes: 100_000, maxLogSegmentBytes: 65_536 },
    ]),
    maxResultBytes: THRESHOLDS.maxResultBytes,
    localThresholds: [1, 2, 3].map((n) => drawLocalThresholds(random.fork(`thresholds ${n}`))),
    slowReadChance: random.fork('slow reads').pick(isBulk ? [0.1, 0.25] : [0, 0.03, 0.15]),
    maxLogArchiveBytes: random.fork('archive').pick([0, 30_000, 10_000_000]),
    maxValueBytes: random.pick([20, 20, 200, 3_000]),
    autoCompaction: random.pick<CompactionPolicy>([
      { kind: 'Off' },
      { kind: 'Off' },
      { kind: 'Periodic', retentionMs: 2_000, intervalMs: 200 },
    ]),
    backendQuotaBytes: random.fork('backend quota').chance(0.1) ? 1 << 30 : null,
    runsAsEtcd: random.fork('program').chance(0.15),
    slowLeaderHandover: 'on',
    clockRateSpread: random.pick([0, 0.01, 0.08]),
    idempotentChance: isBulk ? 0.9 : 0.4,
    thinkMs: random.pick(isDeposed ? [3, 15] : [3, 15, 50]),
    mixture: {
      Put: 30,
      Delete: random.pick([0, 8]),
      CompareAndPut: random.pick([0, 12, 40]),
      PutTwo: random.pick([0, 7]),
      Read: random.pick(areFaultsFew ? [30, 60] : [0, 20, 100]),
      SerializableRead: random.pick([0, 6]),
      PastRead: random.pick([0, 4]),
      Lease: random.pick(isDeposed ? [30] : [0, 8, 60]),
      Compact: random.pick([0, 2]),
      RaiseRevision: random.fork('raised revisions').chance(0.1) ? 0.5 : 0,
      Increment: random.fork('increments').chance(0.2) ? 25 : 0,
      PutThenDelete: random.fork('puts that are deleted').chance(0.1) ? 8 : 0,
    },
    restartMs: isContested ? 5 : random.pick([5, 50, 400]),
    hasAuth: random.fork('auth').chance(0.4),
    bursts: { ...drawBursts(random.fork('crowds')), ...(isBulk && { keysPerPrefix: 12, prefixClients: 4 }) },
    network: {
      leastDelayMs: random.pick([0.05, 0.5]),
      mostDelayMs: random.pick(isContested ? [2, 15, 40] : [0.5, 2, 15]),
      lossChance: isHarsh ? random.pick(isLossy ? [0.1, 0.3] : [0, 0.01, 0.1]) : 0,
      duplicateChance: isHarsh ? random.pick([0, 0.02, 0.1]) : 0,
      reorderChance: isHarsh ? random.pick([0, 0.02, 0.2]) : 0,
    },
    disk: {
      latencyMs: random.pick([0.02, 0.2]),
      syncLatencyMs: random.pick([0.1, 1, 5]),
      slowChance: random.pick([0, 0.01]),
      // Only a fault may fill this disk, because simulated clients outpace the member's disk check, which runs every
      // half second. The smaller disk has no space for file snapshots, so rows are sent instead.
      capacityBytes: random.fork('capacity').pick([1 << 26, 1 << 30]),
    },
    faults: {
      crash: often(0.6, 300, 3_000),
      crashPoint: often(0.6, 300, 2_000),
      messagePoint: isContested ? random.between(20, 200) : often(0.5, 300, 2_000),
      crashAll: often(0.3, 2_000, 6_000),
      pause: often(0.4, 500, 3_000),
      pauseTogether: random.fork('pauseTogether').chance(0.15) ? 1_000 : null,
      partition: often(0.6, 300, 3_000),
      depose: isDeposed ? random.between(500, 1_500) : often(0.3, 1_000, 4_000),
      congestion: random.fork('congestion').pick([null, null, null, 700]),
      distance: random.fork('distance').chance(0.15) ? 1_000 : null,
      reset: often(0.4, 100, 2_000),
      massReset: often(0.3, 1_000, 4_000),
      cleanStop: often(0.3, 1_000, 4_000),
      diskStall: often(0.3, 500, 3_000),
      engineStall: engineStalls.chance(0.3) ? engineStalls.between(500, 3_000) : null,
      cacheResize: random.fork('cacheResize').pick([null, 100, 1_000]),
      diskFull: often(0.2, 1_000, 5_000),
      syncError: often(0.2, 1_000, 5_000),
      bitFlip: often(0.25, 500, 3_000),
      damagedBlock: random.fork('damagedBlock').pick([null, null, null, 1_500]),
      wipe: often(0.25, 2_000, 6_000),
      membership: often(0.5, 200, 2_000),
      transfer: often(0.4, 300, 2_000),
    },
  };
}

function drawBursts(random: Random): Bursts {
  return {
    keysPerPrefix: random.pick([0, 0, 0, 10, 50]),
    prefixClients: 2,
    leases: random.pick([0, 0, 0, 0, 6, 30]),
    watches: random.pick([0, 0, 0, 0, 8, 25]),
  };
}
