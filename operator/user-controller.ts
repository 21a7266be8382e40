/**
 * Carries out what is decided about the RaftUsers of each RaftCluster: their Secrets, and the users and roles in the
 * cluster. It has a queue of its own, so that many users never keep members waiting.
 *
 * RaftUsers have no finalizer, so that a namespace can always be deleted: what the cluster still has of one that is gone is
 * removed by the next pass.
 */
import { QuorateError } from '../client/errors.ts';
import { type Fence, fenceOf } from './actions/fence.ts';
import { caSecret, userSecret } from './api/names.ts';
import { wholeSentence } from './api/sentence.ts';
import { stableMessage } from './api/stable-message.ts';
import type { RaftCluster } from './api/types.ts';
import type { RaftUserSpec, RaftUserStatus } from './api/user.ts';
import { controllerOf } from './kube/controller-of.ts';
import { isKubeError, isStaleView } from './kube/errors.ts';
import { type Secret, secretKind } from './kube/kinds.ts';
import type { Cache, Clock, EventRecorder, KubeApi, Leadership, ObjectName, Stored } from './kube/types.ts';
import type { Work } from './kube/work-queue.ts';
import type { Log } from './logging.ts';
import type { Members } from './members/types.ts';
import type { StoredUsers, UserChange, Users } from './members/users.ts';
import { isOfAnother, type RaftClusterObject, readCluster, SpecNotUnderstood } from './observe/cluster-kind.ts';
import { type RaftUserObject, raftUserKind } from './observe/user-kind.ts';
import { clientUrl } from './resources/services.ts';
import { secretData, userSecretOf } from './resources/user-secret.ts';
import { certifiedUser, memberWithoutUserAuth, userCertificate } from './user-certificate.ts';
import { blockerOf, type Finding, hindranceOfAll, readyFinding, statusWith } from './users/finding.ts';
import { changesOfLimits, hindranceOfLimits, limitsOf } from './users/limits.ts';
import { roleOf, userPrefix } from './users/names.ts';
import { type Access, namesLeft, nextSteps, removalOf, type UserStep } from './users/next-steps.ts';
import type { Connection, SecretTexts } from './users/secret-data.ts';

export type UserControllerParts = {
  readonly api: KubeApi;
  readonly caches: {
    readonly clusters: Cache<RaftClusterObject>;
    readonly secrets: Cache<Secret>;
    /** Null where the API server does not have the kind, or the operator may not use it. */
    readonly users: Cache<RaftUserObject> | null;
  };
  readonly leadership: Leadership;
  readonly clock: Clock;
  readonly log: Log;
  readonly events: EventRecorder;
  readonly operatorName: string;
  readonly membersOf: (cluster: RaftCluster) => Promise<Members>;
  readonly caOf: (cluster: RaftCluster) => Promise<string | null>;
  readonly newPassword: () => string;
};

type RaftUser = {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation: number;
  readonly spec: RaftUserSpec;
  readonly status: RaftUserStatus | undefined;
};

/** What the steps of one pass share. */
type Pass = {
  readonly cluster: RaftCluster;
  readonly members: Members;
  readonly users: Users;
  readonly stored: StoredUsers;
  readonly connection: Connection;
  readonly fence: Fence;
};

/** How soon it is looked at again what others have changed meanwhile. */
const STALE_VIEW_MS = 1000;
/** How soon a user is looked at again for which something could not be done. */
const FAILED_MS = 15_000;
/** How often it is looked whether somebody has changed users in the cluster, which tells nobody. */
const RESYNC_MS = 600_000;

export class UserController {
  readonly #parts: UserControllerParts;
  /** Clusters that have no RaftUsers, and nothing of any. They are not asked again. */
  readonly #withoutUsers = new Set<string>();

  constructor(parts: UserControllerParts) {
    this.#parts = parts;
  }

  /** @param key `NAMESPACE/NAME` of a RaftCluster, which need not be there */
  async reconcile(key: string): Promise<Work> {
    const { leadership, clock } = this.#parts;
    if (!leadership.isLeader) return {};
    const [namespace = '', name = ''] = key.split('/');
    try {
      return await this.#reconcile(key, { namespace, name }, fenceOf(leadership, clock));
    } catch (error) {
      if (isStaleView(error) || isKubeError(error, 'TooLate')) return { againAfterMs: STALE_VIEW_MS };
      // The members' own passes tell of such a spec.
      if (error instanceof SpecNotUnderstood) return {};
      throw error;
    }
  }

  async #reconcile(key: string, { namespace, name }: ObjectName, fence: Fence): Promise<Work> {
    const { caches, operatorName } = this.#parts;
    const object = caches.clusters.get(namespace, name);
    if (caches.users === null || isOfAnother(object, operatorName)) return {};
    const users = caches.users.list(namespace).flatMap((one) => userOf(one, name) ?? []);
    const cluster = object === null ? null : readCluster(object);
    const problem = hindranceOfAll(cluster, name);
    // A cluster that comes back may have others' users: by a backup, or because it has followed another one.
    if (users.length > 0 || problem !== null) this.#withoutUsers.delete(key);
    else if (this.#withoutUsers.has(key)) return {};
    if (cluster === null || problem !== null) {
      for (const user of users) await this.#tell(namespace, user, problem!, fence);
      return {};
    }
    let pass: Pass;
    try {
      pass = await this.#look(cluster, fence);
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      const why = reachableMembers(cluster).length === 0 ? 'none of them is ready yet' : stableMessage(error);
      const message = wholeSentence(`The members do not tell which users there are: ${why}`);
      for (const user of users) await this.#tell(namespace, user, { reason: 'ClusterUnavailable', message }, fence);
      return { againAfterMs: users.length === 0 ? RESYNC_MS : FAILED_MS };
    }
    const findings: Finding[] = [];
    for (const user of users) {
      const finding = blockerOf(user.spec.authentication, cluster) ?? (await this.#keep(user, pass));
      findings.push(finding);
      await this.#tell(namespace, user, finding, fence);
    }
    await this.#removeLeft(users, pass);
    if (users.length === 0) this.#withoutUsers.add(key);
    return { againAfterMs: findings.every(({ reason }) => reason === 'Ready') ? RESYNC_MS : FAILED_MS };
  }

  async #look(cluster: RaftCluster, fence: Fence): Promise<Pass> {
    const { membersOf, caOf } = this.#parts;
    const members = await membersOf(cluster);
    const users = members.users(reachableMembers(cluster));
    const connection = { endpoint: clientUrl(cluster), ca: await caOf(cluster) };
    return { cluster, members, users, stored: await users.read(userPrefix), connection, fence };
  }

  /** Does what is due for one user. What fails concerns this one alone: the others are looked at all the same. */
  async #keep(user: RaftUser, pass: Pass): Promise<Finding> {
    const { api, caches } = this.#parts;
    const { cluster, stored, connection } = pass;
    const { namespace } = cluster.metadata;
    const secretName = userSecret(user.name, user.spec.secretName);
    const stepsWith = async (secret: Stored<Secret> | null): Promise<readonly UserStep[]> => {
      const texts = secret === null ? null : textsIn(secret);
      const { name, spec } = user;
      return nextSteps(
        { name, permissions: spec.permissions },
        texts,
        stored,
        connection,
        await this.#accessOf(user, texts, pass),
      );
    };
    try {
      // Whoever has a certificate keeps it while a member is away.
      if (user.spec.authentication === 'Certificate' && !stored.users.has(certifiedUser(roleOf(user.name), user.uid))) {
        const member = await memberWithoutUserAuth(cluster, pass.members);
        if (member !== null) {
          const message = `${member} does not answer, or runs an older version, for which each certificate is an administrator's: this one is made when all members know better.`;
          return { reason: 'CertificateNotTaken', message };
        }
      }
      const cached = caches.secrets.get(namespace, secretName);
      if (cached === null || !isOwnedBy(cached, user) || (await stepsWith(cached)).length > 0) {
        // Nothing is written on the word of a cache: one that is behind would have a password drawn twice.
        const secret = await api.get(secretKind, { namespace, name: secretName });
        if (secret !== null && !isOwnedBy(secret, user)) return await this.#taken(user, secret, pass);
        if (secret === null && user.status === undefined && removalOf(user.name, stored).length > 0) {
          // This RaftUser is new, so these logins are of one that was deleted while no operator looked: they must not work on.
          await this.#remove(user.name, pass);
          return await this.#keep(user, { ...pass, stored: await pass.users.read(userPrefix) });
        }
        for (const step of await stepsWith(secret)) await this.#run(step, user, secret, pass);
      }
      const limitProblem = await this.#limit(user, pass);
      if (limitProblem !== null) return { reason: 'LimitNotSet', message: limitProblem };
      return readyFinding(cluster.metadata.name, secretName, stored.isAuthEnabled);
    } catch (error) {
      if (isStaleView(error) || isKubeError(error, 'TooLate')) throw error;
      if (!(isKubeError(error) || error instanceof QuorateError)) throw error;
      return { reason: 'Failed', message: wholeSentence(`It is tried again: ${stableMessage(error)}`) };
    }
  }

  /** Sets the limits that are asked for. Returns why some are not set: the application logs in all the same. */
  async #limit({ name, spec }: RaftUser, pass: Pass): Promise<string | null> {
    const wanted = limitsOf(spec.permissions);
    try {
      for (const change of changesOfLimits(name, wanted, pass.stored)) await this.#change(name, change, pass);
    } catch (error) {
      if (!(error instanceof QuorateError) || error.code !== 'invalid_request') throw error;
      return wholeSentence(`The cluster refuses the limits: ${stableMessage(error)}`);
    }
    return hindranceOfLimits(name, wanted, pass.stored);
  }

  async #accessOf(user: RaftUser, secret: SecretTexts | null, { cluster, connection }: Pass): Promise<Access> {
    const { caches, clock, newPassword } = this.#parts;
    if (user.spec.authentication === 'Password') return { kind: 'Password', draw: newPassword };
    const { namespace, name } = cluster.metadata;
    const ca = caches.secrets.get(namespace, caSecret(name, 'client'));
    if (ca === null || connection.ca === null)
      throw new QuorateError('not_ready', `the authority in the Secret ${caSecret(name, 'client')} is not there yet`);
    const signer = textsIn(ca);
    const owner = certifiedUser(roleOf(user.name), user.uid);
    const certificate = await userCertificate(owner, secret, signer, connection.ca, clock.wallMs());
    return { kind: 'Certificate', user: owner, certificate };
  }

  /** Another's Secret has the name. It is never overwritten. */
  async #taken(user: RaftUser, secret: Stored<Secret>, pass: Pass): Promise<Finding> {
    const owner = controllerOf(secret.metadata);
    const { name } = secret.metadata;
    if (owner?.kind !== raftUserKind.kind || owner.name !== user.name) {
      const message = `There is a Secret ${name} that is not of this RaftUser: delete it, or create another RaftUser with another spec.secretName.`;
      return { reason: 'SecretTaken', message };
    }
    // A RaftUser of this name was deleted just now. Whoever deletes one to lock somebody out must not let them in again by
    // making another.
    await this.#remove(user.name, pass);
    return { reason: 'SecretTaken', message: `The Secret ${name} of a RaftUser of before is still being deleted.` };
  }

  async #run(step: UserStep, user: RaftUser, secret: Stored<Secret> | null, pass: Pass): Promise<void> {
    const { api, log, events } = this.#parts;
    const { cluster, fence } = pass;
    const { namespace } = cluster.metadata;
    if (step.kind === 'ChangeUsers') return this.#change(user.name, step.change, pass);
    log.write('info', 'user_step', { namespace, user: user.name, kind: step.kind });
    const wanted = userSecretOf(cluster, user, step.texts);
    const name = userSecret(user.name, user.spec.secretName);
    if (secret === null) await api.create(secretKind, wanted, fence.options);
    else {
      const { uid, resourceVersion } = secret.metadata;
      const version = { uid, resourceVersion, ...fence.options };
      await api.patch(secretKind, { namespace, name }, { data: secretData(step.texts) }, version);
    }
    events.record(
      {
        apiVersion: raftUserKind.apiVersion,
        kind: raftUserKind.kind,
        metadata: { namespace, name: user.name, uid: user.uid },
      },
      {
        type: 'Normal',
        reason: 'SecretWritten',
        action: 'WriteSecret',
        message: `Wrote the Secret ${name}, with ${step.texts['ETCDCTL_USER'] ?? 'a certificate'}.`,
      },
    );
  }

  async #change(user: string, change: UserChange, { cluster, users, fence }: Pass): Promise<void> {
    const { namespace } = cluster.metadata;
    fence.check('change users');
    this.#parts.log.write('info', 'user_step', { namespace, user, kind: change.kind });
    await users.change(change);
  }

  /** Removes what the cluster has of RaftUsers that are gone, by the API server's own word. */
  async #removeLeft(present: readonly RaftUser[], pass: Pass): Promise<void> {
    const { namespace, name: clusterName } = pass.cluster.metadata;
    for (const name of namesLeft(pass.stored, new Set(present.map((user) => user.name)))) {
      const object = await this.#parts.api.get(raftUserKind, { namespace, name });
      if (object === null || userOf(object, clusterName) === null) await this.#remove(name, pass);
    }
  }

  async #remove(name: string, pass: Pass): Promise<void> {
    for (const change of removalOf(name, pass.stored)) await this.#change(name, change, pass);
  }

  async #tell(namespace: string, user: RaftUser, finding: Finding, fence: Fence): Promise<void> {
    const { api, clock } = this.#parts;
    const status = statusWith(user.status, finding, user.generation, clock.wallMs());
    if (status === null) return;
    const { name, uid, resourceVersion } = user;
    const options = { subresource: 'status', uid, resourceVersion, ...fence.options } as const;
    await api.patch(raftUserKind, { namespace, name }, { status }, options);
  }
}

/** The RaftUser, if it is of this RaftCluster, and is to stay. */
function userOf({ metadata, spec, status }: Stored<RaftUserObject>, cluster: string): RaftUser | null {
  if (spec?.clusterName !== cluster || metadata.deletionTimestamp !== undefined) return null;
  const { name, uid, resourceVersion, generation = 1 } = metadata;
  return { name, uid, resourceVersion, generation, spec, status };
}

function isOwnedBy(secret: Stored<Secret>, { uid }: RaftUser): boolean {
  return controllerOf(secret.metadata)?.uid === uid;
}

function textsIn({ data = {} }: Secret): SecretTexts {
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
  );
}

/** The voters that serve, the leader first: learners do not answer for users. */
function reachableMembers({ status }: RaftCluster): readonly string[] {
  const ready = (status.members ?? []).filter(
    ({ ready: isReady, role }) => isReady && (role === 'Leader' || role === 'Follower'),
  );
  return ready.sort((a, b) => Number(b.role === 'Leader') - Number(a.role === 'Leader')).map(({ name }) => name);
}
