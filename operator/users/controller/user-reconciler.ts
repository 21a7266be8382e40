/**
 * Reconciles one RaftUser: observes its state, and executes the steps that `users/next-steps.ts` plans. A login is a
 * user in the Quorate cluster that was issued to the RaftUser.
 */

import { QuorateError } from '../../../client/errors.ts';
import { isReleaseTooOld, OLDEST_PEER_RELEASE } from '../../../node/formats/peer-releases.ts';
import type { Clock } from '../../../platform/runtime/clock.ts';
import type { LeaseDeadline } from '../../actions/lease-deadline.ts';
import { isOurs } from '../../actions/ownership-proof.ts';
import { caSecret, labels, operatorName, userSecret } from '../../api/names.ts';
import { wholeSentence } from '../../api/sentence.ts';
import type { PasswordSecretRef } from '../../api/spec/secrets.ts';
import { stableMessage } from '../../api/stable-message.ts';
import type { RaftCluster } from '../../api/types.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import { KubeError } from '../../kube/errors.ts';
import { type Secret, secretKind } from '../../kube/kinds.ts';
import type { Cache, EventRecorder, KubeApi, Stored } from '../../kube/types.ts';
import type { Members } from '../../members/types.ts';
import { raftUserKind } from '../../observe/user-kind.ts';
import { metadataPatch } from '../../resources/user-metadata.ts';
import type { Log } from '../../telemetry/logging.ts';
import type { PreviousLogin } from '../logins.ts';
import { firstLogin } from '../names.ts';
import {
  type Credential,
  loginToVerify,
  passwordCopySteps,
  provisioningSteps,
  revocationSteps,
  type UserState,
  type UserStep,
} from '../next-steps.ts';
import { limitProblem, quotaChanges, quotasOf } from '../quotas.ts';
import { allowedPermissions, type RaftUser, readUser } from '../raft-user.ts';
import { authenticationBlocker, deniedPermission, provisioned, type Readiness } from '../readiness.ts';
import { type Connection, hasCredentialsOf, type SecretTexts, type UserSecret } from '../secret-data.ts';
import type { ClusterUsers } from './cluster-users.ts';
import { userCertificate } from './user-certificate.ts';
import { decodeSecretData, encodeSecretData, userSecretMeta } from './user-secret.ts';

/** Shared by all RaftUsers of a cluster during one reconciliation. */
export type UserContext = {
  readonly api: KubeApi;
  readonly secrets: Cache<Secret>;
  readonly clock: Clock;
  readonly log: Log;
  readonly events: EventRecorder;
  readonly newPassword: () => string;
  readonly deadline: LeaseDeadline;
  readonly cluster: RaftCluster;
  readonly members: Members;
  readonly clusterUsers: ClusterUsers;
};

export class UserReconciler {
  readonly #context: UserContext;
  readonly #secretName: string;
  #user: RaftUser;
  #secret: Stored<Secret> | null;
  #suppliedPassword: string | null = null;
  /** Whether `#user` and `#secret` come from the API server instead of a cache. */
  #isFresh = false;

  constructor(context: UserContext, user: RaftUser) {
    this.#context = context;
    this.#user = user;
    this.#secretName = userSecret(user.name, user.spec.secretName);
    this.#secret = context.secrets.get(user.namespace, this.#secretName);
  }

  /** The RaftUser after this reconciliation's own writes. */
  get user(): RaftUser {
    return this.#user;
  }

  /** Revokes outdated logins and permissions. */
  async revoke(): Promise<void> {
    await this.#converge(async () => revocationSteps(this.#state()));
  }

  /** Sets the current login's password to the one in the Secret, which revokes its previous password. */
  async syncPassword(): Promise<void> {
    const { api, clusterUsers } = this.#context;
    const { namespace, spec } = this.#user;
    if (spec.passwordSecretRef !== undefined)
      this.#suppliedPassword = await readPassword(api, namespace, spec.passwordSecretRef);
    await this.#converge(async () => {
      const login = loginToVerify(this.#state());
      if (login === null) return [];
      const copy = passwordCopySteps(this.#state(), login);
      if (await clusterUsers.accepts(login)) return copy;
      return [{ kind: 'ChangeUsers', change: { kind: 'SetPassword', ...login } }, ...copy];
    });
  }

  /** Creates the role, the Secret, the login and the quotas. Call it after `revoke` and `syncPassword`. */
  async provision(connection: Connection): Promise<Readiness> {
    const { cluster, clusterUsers } = this.#context;
    const blocker = this.#blocker();
    if (blocker !== null) return blocker;
    await this.#converge(async () =>
      this.#secretConflict() === null
        ? provisioningSteps(this.#state(), connection, await this.#credential(connection))
        : [],
    );
    return (
      this.#secretConflict() ??
      (await this.#setLimits()) ??
      deniedPermission(cluster, this.#user) ??
      provisioned(cluster, this.#user, this.#secretName, clusterUsers.stored.isAuthEnabled, this.#suppliedPassword)
    );
  }

  /**
   * Executes the planned steps. If the plan was based on a cache, it first rereads the objects and plans again, because
   * a stale cache could revoke a valid login or generate a password twice.
   */
  async #converge(plan: () => Promise<readonly UserStep[]>): Promise<void> {
    let steps = await plan();
    if (steps.length > 0 && !this.#isFresh) {
      await this.#reload();
      steps = await plan();
    }
    for (const step of steps) await this.#execute(step);
  }

  async #reload(): Promise<void> {
    const { api, cluster } = this.#context;
    const { namespace, name, uid, generation } = this.#user;
    const object = await api.get(raftUserKind, { namespace, name });
    const user = object && readUser(object, `${cluster.metadata.namespace}/${cluster.metadata.name}`);
    if (user?.uid !== uid || user.generation !== generation)
      throw new KubeError('Conflict', `RaftUser ${namespace}/${name} has changed`);
    this.#user = user;
    this.#secret = await api.get(secretKind, { namespace, name: this.#secretName });
    this.#isFresh = true;
  }

  #state(): UserState {
    const { cluster, clusterUsers, clock } = this.#context;
    return {
      nowMs: clock.wallMs(),
      user: this.#user,
      permissions: allowedPermissions(cluster, this.#user),
      secret: this.#usableSecret(),
      suppliedPassword: this.#suppliedPassword,
      stored: clusterUsers.stored,
      wasStandby: cluster.status.follow?.state === 'TakenOver',
    };
  }

  /**
   * The Secret, if this RaftUser owns it or can adopt it. Adoption is for a Secret that was restored from manifests,
   * which has the operator's labels but no owner.
   */
  #usableSecret(): UserSecret | null {
    if (this.#secret === null) return null;
    const { cluster } = this.#context;
    const { metadata } = this.#secret;
    const owner = controllerOf(metadata);
    const texts = decodeSecretData(this.#secret);
    const isOwned = owner?.uid === this.#user.uid;
    const wanted = userSecretMeta(cluster, this.#user);
    const mayAdopt = metadata.labels?.[labels.managedBy] === operatorName && hasCredentialsOf(this.#user.id, texts);
    if (!isOurs(metadata, wanted, mayAdopt)) return null;
    return {
      texts,
      isOwned,
      hasCurrentMetadata: metadataPatch(metadata, wanted) === null,
    };
  }

  #secretConflict(): Readiness | null {
    if (this.#secret === null || this.#usableSecret() !== null) return null;
    const owner = controllerOf(this.#secret.metadata);
    const subject = `The Secret ${this.#secretName}`;
    const advice = 'Recreate the RaftUser with a different spec.secretName';
    const message =
      owner === undefined
        ? `${subject} already exists and was not created for this RaftUser. ${advice}, or delete the Secret if nothing else uses it.`
        : owner.kind === raftUserKind.kind && owner.name === this.#user.name
          ? `${subject} belongs to a deleted RaftUser with this name and is awaiting garbage collection.`
          : `${subject} belongs to ${owner.kind} ${owner.name}. ${advice}.`;
    return { reason: 'SecretTaken', message };
  }

  #blocker(): Readiness | null {
    const { cluster, clusterUsers } = this.#context;
    const { id, uid, spec } = this.#user;
    const unsupported = authenticationBlocker(cluster, this.#user);
    if (unsupported !== null) return unsupported;
    if (spec.passwordSecretRef !== undefined && this.#suppliedPassword === null)
      return { reason: 'PasswordMissing', message: missingPassword('spec.passwordSecretRef', spec.passwordSecretRef) };
    // An old member may treat every certificate as an administrator's. Existing certificates are still renewed.
    const version = cluster.status.currentVersion ?? '';
    const isFirst = spec.authentication === 'Certificate' && !clusterUsers.stored.users.has(firstLogin(id, uid));
    if (!isFirst || !isReleaseTooOld(version)) return null;
    const message = `RaftCluster ${cluster.metadata.name} runs version ${version}. Upgrade it to ${OLDEST_PEER_RELEASE} or later.`;
    return { reason: 'CertificateNotTaken', message };
  }

  async #credential(connection: Connection): Promise<Credential> {
    const { api, cluster, secrets, clock, newPassword } = this.#context;
    const { id, uid, spec } = this.#user;
    if (spec.authentication === 'Password') return { kind: 'Password', generate: newPassword };
    const caName = caSecret(cluster.metadata.name, 'client');
    const { namespace } = cluster.metadata;
    // A CA without the operator's label is not in the cache.
    const ca = secrets.get(namespace, caName) ?? (await api.get(secretKind, { namespace, name: caName }));
    if (ca === null || connection.ca === null)
      throw new QuorateError('not_ready', `the CA Secret ${caName} does not exist yet`);
    const current = this.#usableSecret()?.texts ?? null;
    const login = firstLogin(id, uid);
    const certificate = await userCertificate(login, current, decodeSecretData(ca), connection.ca, clock.wallMs());
    return { kind: 'Certificate', certificate };
  }

  async #setLimits(): Promise<Readiness | null> {
    const { cluster, clusterUsers } = this.#context;
    const { id } = this.#user;
    const wanted = quotasOf(allowedPermissions(cluster, this.#user));
    try {
      for (const change of quotaChanges(id, wanted, clusterUsers.stored)) await clusterUsers.change(id, change);
    } catch (error) {
      if (!(error instanceof QuorateError) || error.code !== 'invalid_request') throw error;
      const message = wholeSentence(`The cluster rejected the limits: ${stableMessage(error)}`);
      return { reason: 'LimitNotSet', message };
    }
    const message = limitProblem(id, wanted, clusterUsers.stored);
    return message === null ? null : { reason: 'LimitNotSet', message };
  }

  #execute(step: UserStep): Promise<void> {
    switch (step.kind) {
      case 'ChangeUsers':
        return this.#context.clusterUsers.change(this.#user.id, step.change);
      case 'RecordLogins':
        return this.#recordLogins(step.logins, step.previous);
      case 'WriteSecret':
        return this.#writeSecret(step.texts);
    }
  }

  async #recordLogins(logins: readonly string[], previous: PreviousLogin | null): Promise<void> {
    const { api, deadline } = this.#context;
    const { namespace, name, uid, resourceVersion } = this.#user;
    const previousLogin = previous && { name: previous.name, expiresAt: previous.expiresAt ?? null };
    const status = { logins, previousLogin, awaitsSwitchover: null };
    const options = { subresource: 'status', uid, resourceVersion, ...deadline.options } as const;
    const written = await api.patch(raftUserKind, { namespace, name }, { status }, options);
    this.#user = { ...this.#user, resourceVersion: written.metadata.resourceVersion, status: written.status ?? {} };
  }

  async #writeSecret(texts: SecretTexts): Promise<void> {
    const { api, log, events, deadline, cluster } = this.#context;
    const { id, namespace, name, uid } = this.#user;
    log.write('info', 'user_step', { namespace: cluster.metadata.namespace, user: id, kind: 'WriteSecret' });
    const wanted = userSecretMeta(cluster, this.#user);
    const data = encodeSecretData(texts);
    if (this.#secret === null) {
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: wanted, type: 'Opaque', data };
      this.#secret = await api.create(secretKind, secret, deadline.options);
    } else {
      const present = this.#secret.metadata;
      const ownerReferences = [...(present.ownerReferences ?? []), ...wanted.ownerReferences!];
      const adoption = controllerOf(present) === undefined ? { ownerReferences } : {};
      const patch = { metadata: { ...metadataPatch(present, wanted), ...adoption }, data };
      const options = { uid: present.uid, resourceVersion: present.resourceVersion, ...deadline.options };
      this.#secret = await api.patch(secretKind, { namespace, name: wanted.name }, patch, options);
    }
    events.record(
      { apiVersion: raftUserKind.apiVersion, kind: raftUserKind.kind, metadata: { namespace, name, uid } },
      {
        type: 'Normal',
        reason: 'SecretWritten',
        action: 'WriteSecret',
        message: `Wrote the Secret ${wanted.name} with ${texts['ETCDCTL_USER'] ?? 'a certificate'}.`,
      },
    );
  }
}

/**
 * Reads a password from a user-supplied Secret; null if the Secret or the key is missing or empty. No cache holds these
 * Secrets, because they lack the operator's label.
 */
export async function readPassword(
  api: KubeApi,
  namespace: string,
  { name, key }: PasswordSecretRef,
): Promise<string | null> {
  const secret = await api.get(secretKind, { namespace, name });
  const password = secret === null ? undefined : decodeSecretData(secret)[key];
  return typeof password === 'string' && password !== '' ? password : null;
}

export function missingPassword(field: string, { name, key }: PasswordSecretRef): string {
  return `The Secret ${name} in ${field} does not exist or has no value for the key ${key}. Any current password stays valid.`;
}
