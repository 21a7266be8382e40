/**
 * Reconciles the RaftUsers and the root password of each RaftCluster. The controller has its own work queue, so that
 * many users never delay the reconciliation of members.
 *
 * Revocation runs first. It runs whenever the members respond, even if the RaftCluster is paused or being deleted.
 *
 * RaftUsers have no finalizer, so that a namespace can always be deleted. Instead, the controller recognizes by name
 * the Quorate users that a deleted RaftUser has left behind.
 */
import { QuorateError } from '../../../client/errors.ts';
import type { Clock } from '../../../platform/runtime/clock.ts';
import { type LeaseDeadline, leaseDeadlineOf } from '../../actions/lease-deadline.ts';
import { wholeSentence } from '../../api/sentence.ts';
import { stableMessage } from '../../api/stable-message.ts';
import type { RaftCluster } from '../../api/types.ts';
import { isKubeError, isStaleView } from '../../kube/errors.ts';
import type { Namespace, NetworkPolicy, Pod, Secret } from '../../kube/kinds.ts';
import type { Cache, EventRecorder, KubeApi, Leadership } from '../../kube/types.ts';
import type { Work } from '../../kube/work-queue.ts';
import type { Members } from '../../members/types.ts';
import { blocksNamespace } from '../../observe/cluster/policies.ts';
import {
  clusterEventSubject,
  isOfAnother,
  type RaftClusterObject,
  readCluster,
  SpecNotUnderstood,
} from '../../observe/cluster-kind.ts';
import { type RaftUserObject, raftUserKind } from '../../observe/user-kind.ts';
import { clientUrl } from '../../resources/services.ts';
import type { Log } from '../../telemetry/logging.ts';
import { parseUserId } from '../names.ts';
import { fullRemoval, loginRemoval, orphanedIds } from '../next-steps.ts';
import { allowedPrefixes, type RaftUser, readUser } from '../raft-user.ts';
import {
  clusterBlocker,
  clusterMissing,
  isStandby,
  namespaceBlocked,
  namespaceBlocker,
  newlineWarning,
  type Readiness,
  statusPatch,
} from '../readiness.ts';
import { VerifiedPasswords } from '../verified-passwords.ts';
import { ClusterUsers } from './cluster-users.ts';
import { untilEdited } from './until-edited.ts';
import { missingPassword, readPassword, type UserContext, UserReconciler } from './user-reconciler.ts';

export type UserControllerParts = {
  readonly api: KubeApi;
  readonly caches: {
    readonly clusters: Cache<RaftClusterObject>;
    readonly secrets: Cache<Secret>;
    /** Null if the CRD is not installed or the operator may not read it. */
    readonly users: Cache<RaftUserObject> | null;
    readonly pods: Cache<Pod>;
    readonly networkPolicies: Cache<NetworkPolicy> | null;
    readonly namespaces: Cache<Namespace> | null;
  };
  readonly leadership: Leadership;
  readonly clock: Clock;
  readonly log: Log;
  readonly events: EventRecorder;
  readonly operatorName: string;
  /** The only namespace that the operator watches; null if it watches all. */
  readonly namespace: string | null;
  readonly membersOf: (cluster: RaftCluster) => Promise<Members>;
  readonly caOf: (cluster: RaftCluster) => Promise<string | null>;
  readonly newPassword: () => string;
};

/** What the controller remembers about an available cluster. */
type ClusterMemory = {
  /**
   * Identifies the cluster. A restored or recreated cluster has different users, so this state is discarded when the
   * identity changes.
   */
  readonly identity: string;
  readonly verified: VerifiedPasswords;
  /**
   * Whether the last reconciliation found neither RaftUsers nor users left behind by deleted ones. If so, the members
   * need not be queried again.
   */
  isUnused: boolean;
};

/** The retry delay after a conflict. */
const STALE_VIEW_MS = 1000;
/** The retry delay after a failure. */
const FAILED_MS = 15_000;
/** The polling interval for user-supplied password Secrets, which the operator does not watch. */
const PASSWORD_POLL_MS = 30_000;
/** The resync interval, which detects users that were changed directly in the Quorate cluster. */
const RESYNC_MS = 600_000;

/** One reconciliation. It keeps the failure of one RaftUser from blocking others, and tracks when to run again. */
class Reconciliation {
  readonly key: string;
  readonly deadline: LeaseDeadline;
  readonly #log: Log;
  againAfterMs: number = RESYNC_MS;

  constructor(key: string, deadline: LeaseDeadline, log: Log) {
    this.key = key;
    this.deadline = deadline;
    this.#log = log;
  }

  repeatWithin(delayMs: number): void {
    this.againAfterMs = Math.min(this.againAfterMs, delayMs);
  }

  /**
   * Runs a task and returns its result, or the Ready condition for its failure. Returns `Stale` if an object changed
   * concurrently, which is not worth reporting.
   */
  async attempt<T>(task: () => Promise<T>): Promise<T | Readiness | 'Stale'> {
    this.deadline.check('reconcile users');
    try {
      return await task();
    } catch (error) {
      if (isKubeError(error, 'TooLate')) throw error;
      this.repeatWithin(isStaleView(error) ? STALE_VIEW_MS : FAILED_MS);
      if (isStaleView(error)) return 'Stale';
      this.#log.write('warn', 'user_step_failed', { cluster: this.key, err: error });
      return {
        reason: 'Failed',
        message: wholeSentence(`Reconciliation failed and will be retried: ${stableMessage(error)}`),
      };
    }
  }
}

export class UserController {
  readonly #parts: UserControllerParts;
  readonly #memories = new Map<string, ClusterMemory>();

  constructor(parts: UserControllerParts) {
    this.#parts = parts;
  }

  /** @param key the RaftCluster, as `NAMESPACE/NAME`; it need not exist */
  async reconcile(key: string): Promise<Work> {
    const { leadership, clock, log } = this.#parts;
    if (!leadership.isLeader) return {};
    const deadline = untilEdited(leaseDeadlineOf(leadership, clock), () => this.#specVersions(key), clock);
    const run = new Reconciliation(key, deadline, log);
    try {
      const needsResync = await this.#reconcile(run);
      return needsResync || run.againAfterMs < RESYNC_MS ? { againAfterMs: run.againAfterMs } : {};
    } catch (error) {
      if (isKubeError(error, 'TooLate')) return { againAfterMs: STALE_VIEW_MS };
      // The RaftCluster's own reconciliation reports an invalid spec.
      if (error instanceof SpecNotUnderstood) return {};
      throw error;
    }
  }

  /** @returns whether the cluster needs a periodic resync */
  async #reconcile(run: Reconciliation): Promise<boolean> {
    const { caches, operatorName } = this.#parts;
    const [namespace = '', name = ''] = run.key.split('/');
    const object = caches.clusters.get(namespace, name);
    if (isOfAnother(object, operatorName)) return false;
    const users = this.#usersOf(run.key);
    if (object === null) {
      this.#memories.delete(run.key);
      const missing = clusterMissing(namespace, name, this.#parts.namespace);
      for (const user of users) await this.#report(run, user, missing, false);
      return false;
    }
    const cluster = readCluster(object);
    const blocker = clusterBlocker(cluster);
    const memory = this.#memoryOf(run.key, cluster, blocker);
    const isUnused = users.length === 0 && cluster.spec.users?.rootPasswordSecretRef === undefined;
    if (isUnused && memory.isUnused) return false;
    memory.isUnused = false;

    const context = await this.#connect(run, cluster, memory);
    if ('reason' in context) {
      for (const user of users)
        await this.#report(run, user, namespaceBlocker(cluster, user) ?? blocker ?? context, isStandby(cluster));
      return false;
    }
    await this.#reconcileUsers(run, context, users, blocker);
    memory.isUnused = isUnused && blocker === null && run.againAfterMs === RESYNC_MS;
    return true;
  }

  #usersOf(key: string): readonly RaftUser[] {
    return (this.#parts.caches.users?.list() ?? []).flatMap((one) => readUser(one, key) ?? []);
  }

  #specVersions(key: string): ReadonlySet<string> {
    const [namespace = '', name = ''] = key.split('/');
    const cluster = this.#parts.caches.clusters.get(namespace, name);
    const objects = [...(cluster === null ? [] : [cluster.metadata]), ...this.#usersOf(key)];
    return new Set(objects.map(({ uid, generation }) => `${uid} ${generation}`));
  }

  #memoryOf(key: string, { metadata, status }: RaftCluster, blocker: Readiness | null): ClusterMemory {
    const identity = `${metadata.uid}/${status.clusterID}`;
    const known = this.#memories.get(key);
    // An unavailable cluster may return with different data, for example after a quorum recovery.
    if (known?.identity === identity && blocker?.reason !== 'ClusterUnavailable') return known;
    const memory = { identity, verified: new VerifiedPasswords(), isUnused: false };
    this.#memories.set(key, memory);
    return memory;
  }

  /** Reads the cluster's users, or returns why they cannot be changed. */
  async #connect(
    run: Reconciliation,
    cluster: RaftCluster,
    { verified }: ClusterMemory,
  ): Promise<UserContext | Readiness> {
    const { caches, clock, log, membersOf } = this.#parts;
    const { deadline } = run;
    const unavailable = (why: string): Readiness => ({
      reason: 'ClusterUnavailable',
      message: wholeSentence(`The operator cannot manage the cluster's users: ${why}`),
    });
    const voters = readyVoters(cluster);
    // Neither case needs a retry: a change of the RaftCluster's status triggers the next reconciliation.
    if (isStandby(cluster)) return unavailable('it is a standby');
    if (voters.length === 0) return unavailable('no member is ready');
    try {
      const members = await membersOf(cluster);
      const { namespace } = cluster.metadata;
      const users = members.users(voters);
      const clusterUsers = await ClusterUsers.read({ users, verified, deadline, clock, log, namespace });
      return { ...this.#parts, secrets: caches.secrets, deadline, cluster, members, clusterUsers };
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      run.repeatWithin(FAILED_MS);
      return unavailable(stableMessage(error));
    }
  }

  async #reconcileUsers(
    run: Reconciliation,
    context: UserContext,
    users: readonly RaftUser[],
    blocker: Readiness | null,
  ): Promise<void> {
    const { cluster, clusterUsers } = context;
    const allowed = users.filter((user) => namespaceBlocker(cluster, user) === null);
    const reconcilers = allowed.map((user) => new UserReconciler(context, user));
    const failures = new Map<UserReconciler, Readiness | 'Stale'>();
    const forEachUser = async (task: (reconciler: UserReconciler) => Promise<void>): Promise<void> => {
      for (const reconciler of reconcilers.filter((one) => !failures.has(one))) {
        const failure = await run.attempt(() => task(reconciler));
        if (failure !== undefined) failures.set(reconciler, failure);
      }
    };

    await this.#removeOrphans(run, context, allowed, blocker === null ? fullRemoval : loginRemoval);
    await forEachUser((reconciler) => reconciler.revoke());
    // While authentication is disabled, an old password grants no extra access, so replacing it can wait until the
    // cluster is no longer paused or otherwise blocked.
    if (blocker === null || clusterUsers.stored.isAuthEnabled) {
      await this.#syncRootPassword(run, context);
      await forEachUser((reconciler) => reconciler.syncPassword());
    }

    await clusterUsers.refresh();
    const connection = { endpoint: clientUrl(cluster), ca: await this.#parts.caOf(cluster) };
    for (const reconciler of reconcilers) {
      const result = failures.get(reconciler) ?? blocker ?? (await run.attempt(() => reconciler.provision(connection)));
      if (result === 'Stale') continue;
      if (result !== blocker && result.reason !== 'Ready') run.repeatWithin(FAILED_MS);
      if (reconciler.user.spec.passwordSecretRef !== undefined) run.repeatWithin(PASSWORD_POLL_MS);
      const expiresAt = reconciler.user.status.previousLogin?.expiresAt;
      // A revocation that is overdue has failed, and is retried like any other failure.
      const expiresInMs = expiresAt === undefined ? 0 : Date.parse(expiresAt) - context.clock.wallMs();
      if (expiresInMs > 0) run.repeatWithin(expiresInMs);
      const isBlocked = result.reason === 'Ready' && this.#isBlocked(cluster, reconciler.user);
      await this.#report(run, reconciler.user, isBlocked ? namespaceBlocked(cluster, reconciler.user) : result, false);
    }
    for (const user of users) {
      const denial = namespaceBlocker(cluster, user);
      if (denial !== null) await this.#report(run, user, denial, false);
    }
  }

  #isBlocked(cluster: RaftCluster, { namespace: name }: RaftUser): boolean {
    const { networkPolicies, pods, namespaces } = this.#parts.caches;
    const home = cluster.metadata.namespace;
    const labels = namespaces?.get('', name)?.metadata.labels ?? null;
    return blocksNamespace(cluster, networkPolicies?.list(home) ?? [], pods.list(home), { name, labels });
  }

  /** Removes the Quorate users of RaftUsers that were deleted or whose namespace is no longer allowed. */
  async #removeOrphans(
    run: Reconciliation,
    { cluster, clusterUsers }: UserContext,
    active: readonly RaftUser[],
    removal: typeof fullRemoval,
  ): Promise<void> {
    // Without access to RaftUsers, the operator cannot tell which ones were deleted.
    if (this.#parts.caches.users === null) return;
    for (const id of orphanedIds(clusterUsers.stored, new Set(active.map((user) => user.id)))) {
      await run.attempt(async () => {
        const changes = removal(id, clusterUsers.stored);
        if (changes.length === 0 || (await this.#isActive(run.key, cluster, id))) return;
        for (const change of changes) await clusterUsers.change(id, change);
      });
    }
  }

  /**
   * Whether the RaftUser exists and is allowed. Asks the API server, because the cache may not have a new RaftUser yet.
   */
  async #isActive(key: string, cluster: RaftCluster, id: string): Promise<boolean> {
    const { api, namespace: watched } = this.#parts;
    const name = parseUserId(id, cluster.metadata.namespace);
    if (allowedPrefixes(cluster, name.namespace) === null || (watched ?? name.namespace) !== name.namespace)
      return false;
    const object = await api.get(raftUserKind, name);
    return object !== null && readUser(object, key)?.id === id;
  }

  async #syncRootPassword(run: Reconciliation, { cluster, clusterUsers }: UserContext): Promise<void> {
    const { api, events } = this.#parts;
    const reference = cluster.spec.users?.rootPasswordSecretRef;
    if (reference === undefined) return;
    run.repeatWithin(PASSWORD_POLL_MS);
    const record = (type: 'Normal' | 'Warning', reason: string, message: string): void =>
      events.record(clusterEventSubject(cluster.metadata), { type, reason, action: 'SetRootPassword', message });
    const failure = await run.attempt(async (): Promise<Readiness | null> => {
      const password = await readPassword(api, cluster.metadata.namespace, reference);
      if (password === null)
        return { reason: 'PasswordMissing', message: missingPassword('spec.users.rootPasswordSecretRef', reference) };
      if (await clusterUsers.setRootPassword(password))
        record(
          'Normal',
          'RootPasswordSet',
          `Set the root password from the Secret ${reference.name}.${newlineWarning(password)}`,
        );
      return null;
    });
    if (failure !== null && failure !== 'Stale') record('Warning', 'RootPasswordNotSet', failure.message);
  }

  async #report(run: Reconciliation, user: RaftUser, readiness: Readiness, isOnStandby: boolean): Promise<void> {
    const { api, clock } = this.#parts;
    const status = statusPatch(user, readiness, isOnStandby, clock.wallMs());
    if (status === null) return;
    const { namespace, name, uid, resourceVersion } = user;
    const options = { subresource: 'status', uid, resourceVersion, ...run.deadline.options } as const;
    await run.attempt(() => api.patch(raftUserKind, { namespace, name }, { status }, options));
  }
}

/** The ready voters, leader first. Learners do not serve the auth API. */
function readyVoters({ status }: RaftCluster): readonly string[] {
  const voters = (status.members ?? []).filter(
    ({ ready, role }) => ready && (role === 'Leader' || role === 'Follower'),
  );
  return voters.sort((a, b) => Number(b.role === 'Leader') - Number(a.role === 'Leader')).map(({ name }) => name);
}
