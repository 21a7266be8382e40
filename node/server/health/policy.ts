/**
 * What each health fault does. lifecycle/faults.ts detects the faults, and every probe, refusal and move looks its result up
 * here, through effects.ts. `npm run docs` renders the table in docs/reference/health-checks.md.
 */
import type { MovePolicy } from '../../http2/move-policy.ts';

/** The released names of the checks, in the order in which probes report them. */
export const CHECKS = [
  'state',
  'caught_up',
  'member',
  'leader',
  'same_keys',
  'storage',
  'progress',
  'data_directory',
  'standby_copy',
  'replaced',
  'stopping',
  'data_corruption',
  'backend_quota',
] as const;

export type CheckName = (typeof CHECKS)[number];

/** Whether the member runs as `quorate node` or as `quorate etcd`. */
export type Mode = 'node' | 'etcd';

/** `/health`, `/health?serializable=true` and gRPC health. Both modes serve them, with different results. */
export type HealthEndpoint = 'health' | 'serializableHealth' | 'grpcHealth';

export type Probe =
  /** The metric `quorate_ready`, and `/readyz` on the client port of `quorate node`. */
  | 'ready'
  /** `/readyz` on the health port. */
  | 'healthPort'
  /** The end of the startup, which `quorate etcd` logs and reports to systemd. */
  | 'startup'
  | `${Mode}.${HealthEndpoint}`
  /** The checks of `/readyz` on the client port of `quorate etcd`. */
  | `etcd.${'serializableRead' | 'linearizableRead' | 'dataCorruption'}`;

export type Traffic =
  /** The traffic that requires a leader: keep-alives with `hasleader`, other calls with it, and the HTTP API's streams. */
  | (typeof LEADER_TRAFFIC)[number]
  /** `Lock` and `Campaign`, with or without `hasleader`. A waiting call deletes its queue entry before it fails. */
  | 'LockCalls';

export type FaultPolicy = {
  readonly description: string;
  readonly check: CheckName | null;
  /** All other probes pass. */
  readonly fails: readonly Probe[];
  /** The value of `/health?exclude=` that ignores the fault. */
  readonly alarm?: 'CORRUPT' | 'NOSPACE';
  /** The member rejects new traffic of these kinds, and ends the open streams and waiting calls. */
  readonly refuses: readonly Traffic[];
  /** Null if the clients stay. */
  readonly move: (MovePolicy & { readonly modes: readonly Mode[] }) | null;
  /** Whether the member offers to succeed a slow leader. That leader still skips a member that lags or has an alarm. */
  readonly acceptsHandover: boolean;
};

const READINESS = ['ready', 'healthPort'] as const;
const NODE_HEALTH = ['node.health', 'node.grpcHealth'] as const;
const HEALTH = [...NODE_HEALTH, 'etcd.health', 'etcd.grpcHealth'] as const;
/** Manifests use these as liveness probes, so a failure restarts the member. */
const LIVENESS = ['node.serializableHealth', 'etcd.serializableHealth'] as const;
const ETCD_READS = ['etcd.serializableRead', 'etcd.linearizableRead'] as const;
/** Manifests for etcd also use its other health endpoints for liveness, and a restart would abort a snapshot transfer. */
const PROGRESS = [...READINESS, ...NODE_HEALTH, 'etcd.linearizableRead'] as const;

const LEADER_TRAFFIC = ['KeepAlives', 'Calls', 'HttpStreams'] as const;

const MOVE = {
  // etcd keeps the clients of a faulty member.
  modes: ['node'],
  // A load balancer usually takes this long to drop an unready member.
  delayMs: 2000,
  // A known leader would have stepped down without a quorum.
  needsQuorumReport: false,
  endsAllWatches: false,
} as const;

/** If several faults move the clients or refuse a call, the first row applies. */
const TABLE = {
  Draining: {
    description: 'The member is about to stop.',
    check: 'stopping',
    fails: [...READINESS, ...HEALTH, ...LIVENESS],
    refuses: [],
    move: { ...MOVE, modes: ['node', 'etcd'], endsAllWatches: true, waitingCalls: 'Continue' },
    acceptsHandover: false,
  },
  Removed: {
    description: 'The member was removed from its cluster.',
    check: 'member',
    fails: [...READINESS, ...HEALTH, ...LIVENESS],
    refuses: LEADER_TRAFFIC,
    // Every call fails here, so a client has nothing to lose.
    move: { ...MOVE, delayMs: 0, endsAllWatches: true, waitingCalls: 'Fail' },
    acceptsHandover: true,
  },
  Parked: {
    description: 'The member does not participate in a cluster.',
    check: 'state',
    fails: [...READINESS, ...HEALTH, ...LIVENESS, 'startup'],
    refuses: LEADER_TRAFFIC,
    move: { ...MOVE, needsQuorumReport: true, waitingCalls: 'Fail' },
    acceptsHandover: false,
  },
  Joining: {
    description: 'The member waits for its first snapshot, or for entries that it had acknowledged.',
    check: 'caught_up',
    fails: [...READINESS, ...HEALTH, 'startup'],
    refuses: LEADER_TRAFFIC,
    move: null,
    acceptsHandover: true,
  },
  CatchingUp: {
    description: 'The member has not yet applied the entries that were committed before it started.',
    check: 'caught_up',
    fails: [...READINESS, ...HEALTH, 'startup'],
    refuses: [],
    move: null,
    acceptsHandover: true,
  },
  NoLeader: {
    description: 'The member is cut off: it has known no leader for three election timeouts.',
    check: 'leader',
    fails: [...READINESS, ...HEALTH, 'startup'],
    refuses: LEADER_TRAFFIC,
    move: { ...MOVE, needsQuorumReport: true, waitingCalls: 'Fail' },
    acceptsHandover: true,
  },
  LeaderUnreachable: {
    description: 'The member is cut off: it hears a leader, but could not send to one for three election timeouts.',
    check: 'leader',
    fails: [...READINESS, ...HEALTH],
    refuses: LEADER_TRAFFIC,
    move: { ...MOVE, waitingCalls: 'Fail' },
    acceptsHandover: true,
  },
  Reconnected: {
    description: 'The member was cut off, and has not yet shown that it follows its leader again.',
    check: 'progress',
    fails: PROGRESS,
    refuses: [],
    move: null,
    acceptsHandover: true,
  },
  NoProgress: {
    description: 'The member is stalled, but its storage works. Typically, it waits for a snapshot.',
    check: 'progress',
    fails: PROGRESS,
    // A renewal needs the leader, but not this member's data.
    refuses: ['Calls', 'HttpStreams', 'LockCalls'],
    move: { ...MOVE, waitingCalls: 'Continue' },
    acceptsHandover: true,
  },
  StorageStalled: {
    description: 'The member is stalled, and also has the fault `WriteHung`.',
    check: 'progress',
    fails: PROGRESS,
    // The disk may never recover. A lock waiter that kept its lease here would then block the lock forever.
    refuses: [...LEADER_TRAFFIC, 'LockCalls'],
    move: { ...MOVE, waitingCalls: 'Continue' },
    acceptsHandover: false,
  },
  WriteHung: {
    description: 'A write to the Raft log hangs, or RocksDB has stalled writes.',
    check: 'storage',
    // etcd passes its liveness probe too. A restart cannot fix a disk, and shared storage hangs for all members at once.
    fails: [...READINESS, ...HEALTH, ...ETCD_READS, 'node.serializableHealth'],
    refuses: [],
    move: null,
    acceptsHandover: false,
  },
  DirectoryDeleted: {
    description: 'The data directory was deleted or renamed. A restart would lose the data.',
    check: 'data_directory',
    fails: [...READINESS, ...HEALTH, ...ETCD_READS],
    refuses: [],
    move: null,
    acceptsHandover: false,
  },
  IncompleteCopy: {
    description: 'The cluster is a standby without a complete copy of its source.',
    check: 'standby_copy',
    // All members have this fault at once, and a supervisor must still be able to restart them one at a time.
    fails: ['ready', ...HEALTH, 'node.serializableHealth'],
    refuses: [],
    move: null,
    acceptsHandover: true,
  },
  Replaced: {
    description: 'Another cluster has replaced this one in a switchover or failover.',
    check: 'replaced',
    // A failback and a rollout need the members, so neither a Service nor a supervisor may give them up.
    fails: ['ready', ...NODE_HEALTH, 'etcd.health', 'etcd.linearizableRead'],
    refuses: [],
    move: null,
    acceptsHandover: true,
  },
  Corrupt: {
    description: 'A CORRUPT alarm names this member.',
    check: 'same_keys',
    fails: [...READINESS, ...HEALTH, ...LIVENESS],
    alarm: 'CORRUPT',
    refuses: [],
    // The alarm refuses every delete.
    move: { ...MOVE, waitingCalls: 'Fail' },
    acceptsHandover: true,
  },
  CorruptAlarm: {
    description: 'A CORRUPT alarm is active for any member.',
    check: 'data_corruption',
    fails: [...HEALTH, ...LIVENESS, 'etcd.dataCorruption'],
    alarm: 'CORRUPT',
    refuses: [],
    move: null,
    acceptsHandover: true,
  },
  QuotaAlarm: {
    description: "The backend quota's NOSPACE alarm is active for any member.",
    check: 'backend_quota',
    // The member must stay reachable for the deletes and the compaction that free space.
    fails: ['node.health', 'etcd.health', ...LIVENESS],
    alarm: 'NOSPACE',
    refuses: [],
    move: null,
    acceptsHandover: true,
  },
  DiskAlarm: {
    description: "The member knows that its own or another member's disk is almost full.",
    check: 'backend_quota',
    fails: ['etcd.health', 'etcd.serializableHealth'],
    alarm: 'NOSPACE',
    refuses: [],
    move: null,
    acceptsHandover: true,
  },
  LowSpace: {
    description: "The member's own disk is almost full.",
    check: null,
    fails: [],
    refuses: [],
    move: null,
    acceptsHandover: false,
  },
} satisfies Record<string, FaultPolicy>;

export type FaultKind = keyof typeof TABLE;

export const FAULT_POLICIES: Readonly<Record<FaultKind, FaultPolicy>> = TABLE;
export const FAULT_KINDS = Object.keys(TABLE) as readonly FaultKind[];

export type Fault = {
  readonly kind: FaultKind;
  /** The reason that probes report. */
  readonly message: string;
  /** The error message for a refused stream, if it differs. */
  readonly refusal?: string;
  /** The end of `message`, if the fault has a known cause that an administrator must fix. */
  readonly cause?: string;
};
