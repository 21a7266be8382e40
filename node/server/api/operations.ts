/**
 * The table of all operations that a client can request. An operation without a complete row does not compile.
 * ../auth/ enforces the permissions. ../member.ts, or the log for a write, enforces the dependency.
 */
import {
  ANY_USER,
  type Dependency,
  dependencyOfCommand,
  type Needs,
  needsOf,
  ROOT_ROLE,
  toAccess,
} from '../../store/cluster/index.ts';
import { mainRangeOf } from '../../store/commands/index.ts';
import type { Keys, Range } from '../../store/types.ts';
import type { Operations, PrimaryOption, ReadOptions, RequestOptions } from './types.ts';

/** Where an operation takes effect. Every operation is checked when it starts. This decides when it is checked again. */
export type Effect =
  /** At once, in this member's applied state. It must work without a quorum, so no newer state is available. */
  | 'Local'
  /** In the state that it reads, after it has waited for that state. */
  | 'Read'
  /** Like `Read`, and again for each batch of events. */
  | 'Watch'
  /** Like `Read`, and again for each chunk of the response (`recheck`). */
  | 'Stream'
  /** When its entry is applied. The entry names its proposer (store/cluster/auth/proposer.ts). */
  | 'Log'
  /** On the leader, or in an entry that the leader proposes. The call names its proposer. */
  | 'Leader';

/** The checks of `Log` and `Leader` use the request's options and add the proposer, so these must be the last argument. */
type EffectsFor<Args> = Args extends [...unknown[], RequestOptions] ? Effect : Exclude<Effect, 'Log' | 'Leader'>;

export type Rule<Args extends readonly unknown[], Effects extends Effect = EffectsFor<Args>> = {
  /** Null if the operation is open to all clients. */
  readonly needs: Needs | ((...args: Args) => Needs) | null;
  readonly effect: Effects;
  /** Decides what the operation does on a standby, a fenced source or a replaced cluster. */
  readonly dependsOn: Dependency | ((...args: Args) => Dependency);
  /** The keys that diagnostics show for the request. */
  readonly range?: (...args: Args) => Keys | null;
};

/** Also ends the open watches, whose silence would tell a client that nothing has changed. */
export const WATCH_DEPENDENCY: Dependency = 'CurrentState';
/** The leader checks it. If two clusters renewed a lease, a client of each could hold the same lock. */
export const RENEWAL_DEPENDENCY: Dependency = 'Primary';

export const OPERATIONS: { readonly [N in keyof Operations]: Rule<Parameters<Operations[N]>> } = {
  propose: { needs: needsOf, effect: 'Log', dependsOn: dependencyOfCommand, range: mainRangeOf },
  range: { needs: needsOf, effect: 'Read', dependsOn: dependencyOfRange, range: (range) => range },
  read: { needs: needsOf, effect: 'Read', dependsOn: (_txn, options) => allKeys(options), range: mainRangeOf },
  // Read permission for a key includes seeing who wrote it.
  history: {
    needs: (key) => toAccess([only(key)], 'Read'),
    effect: 'Read',
    dependsOn: (_key, _page, options) => allKeys(options),
    range: only,
  },
  rangeHistory: {
    needs: (keys) => toAccess([keys], 'Read'),
    effect: 'Read',
    dependsOn: (_keys, _page, options) => allKeys(options),
    range: (keys) => keys,
  },
  revisionAt: { needs: ANY_USER, effect: 'Read', dependsOn: (_wallMs, options) => state(options) },
  watch: {
    needs: (keys) => toAccess([keys], 'Read'),
    effect: 'Watch',
    dependsOn: (options) => unlessPrimary(options, WATCH_DEPENDENCY),
    range: (keys) => keys,
  },

  keepAlive: { needs: (lease) => ({ ...ANY_USER, leases: [lease] }), effect: 'Leader', dependsOn: RENEWAL_DEPENDENCY },
  timeToLive: {
    needs: ANY_USER,
    effect: 'Read',
    dependsOn: (_lease, options) => unlessPrimary(options, 'CurrentState'),
  },
  // These two also need read permission for the attached keys, which only the read can find.
  leases: { needs: ANY_USER, effect: 'Read', dependsOn: state },
  // Only a step of another operation, whose dependency decides.
  leaseKeys: { needs: ANY_USER, effect: 'Read', dependsOn: 'Nothing' },

  cluster: { needs: ANY_USER, effect: 'Read', dependsOn: 'Nothing' },
  leaderView: { needs: ROOT_ROLE, effect: 'Read', dependsOn: 'Nothing' },
  // Only a member without a cluster accepts these two, and such a member has no users.
  bootstrap: { needs: null, effect: 'Local', dependsOn: 'Nothing' },
  join: { needs: null, effect: 'Local', dependsOn: 'Nothing' },
  recover: { needs: ROOT_ROLE, effect: 'Local', dependsOn: 'Nothing' },
  changeMembership: { needs: ROOT_ROLE, effect: 'Leader', dependsOn: 'Nothing' },
  transferLeader: { needs: ROOT_ROLE, effect: 'Leader', dependsOn: 'Nothing' },
  limits: { needs: ROOT_ROLE, effect: 'Local', dependsOn: 'Nothing' },
  erased: { needs: ROOT_ROLE, effect: 'Local', dependsOn: 'Nothing' },
  defragment: { needs: ROOT_ROLE, effect: 'Local', dependsOn: 'Nothing' },
  laggingWatches: { needs: ROOT_ROLE, effect: 'Local', dependsOn: 'Nothing' },
  hash: { needs: ROOT_ROLE, effect: 'Read', dependsOn: 'Nothing' },
  quorumHash: { needs: ROOT_ROLE, effect: 'Read', dependsOn: 'Nothing' },
  openSnapshot: {
    needs: ROOT_ROLE,
    effect: 'Stream',
    dependsOn: (options) => (options?.mayBeOutdated ? 'AllKeys' : 'AllCurrentKeys'),
  },
  // Applies at the end of the log, so that an archiver still gets a replaced cluster's last writes.
  readLog: { needs: ROOT_ROLE, effect: 'Stream', dependsOn: 'CurrentState' },
};

export function dependencyOf<N extends keyof Operations>(name: N, ...args: Parameters<Operations[N]>): Dependency {
  const { dependsOn } = OPERATIONS[name];
  return typeof dependsOn === 'function' ? dependsOn(...args) : dependsOn;
}

/** The needs of the work that request handlers do themselves. See `AuthorizedMember.require`. */
export const HANDLER_NEEDS = {
  /** The status, members and alarms, where they are not public. */
  describeCluster: () => ANY_USER,
  /** The same over the gRPC API of `quorate etcd`, where the certificates of probes often name no user. */
  checkHealth: (): Needs => ({ ...ANY_USER, acceptsAnyCertificate: true }),
  /** An error that says whether a lease exists or is valid. */
  describeLease: () => ANY_USER,
  getUser: (name: string): Needs => ({ ...ROOT_ROLE, exempts: (user) => user.name === name }),
  getRole: (role: string): Needs => ({ ...ROOT_ROLE, exempts: ({ roles }) => roles.includes(role) }),
  /** All other administration, including the checks and password hashing that precede a change. */
  administer: () => ROOT_ROLE,
} as const;

function unlessPrimary({ needsPrimary }: PrimaryOption, otherwise: Dependency): Dependency {
  return needsPrimary === true ? 'PrimaryState' : otherwise;
}

function allKeys(options: ReadOptions): Dependency {
  return unlessPrimary(options, options.consistency === 'linearizable' ? 'AllCurrentKeys' : 'AllKeys');
}

function state(options: ReadOptions): Dependency {
  return unlessPrimary(options, options.consistency === 'linearizable' ? 'CurrentState' : 'Nothing');
}

function dependencyOfRange({ key, rangeEnd, revision }: Range, options: ReadOptions): Dependency {
  // `quorate follow` compares past revisions, and a user salvages keys from them.
  if (revision > 0) return unlessPrimary(options, 'Nothing');
  // `quorate follow` learns a cluster's revision from this read. It must stay linearizable on a replaced cluster, or a
  // failback could miss the last writes.
  if (rangeEnd === null && key.length === 1 && key[0] === 0) return unlessPrimary(options, 'AllKeys');
  return allKeys(options);
}

function only(key: Buffer): Keys {
  return { key, rangeEnd: null };
}
