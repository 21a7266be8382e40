/** A simulated cluster for the user controller. A killed operator is replaced by one that knows only the stored state. */
import assert from 'node:assert/strict';
import type { X509Certificate } from 'node:crypto';
import type { RaftUserSpec, UserReason } from '../../operator/api/user.ts';
import type { KeyPair } from '../../operator/certificates/issue.ts';
import { namespaceKind, networkPolicyKind, podKind, type Secret, secretKind } from '../../operator/kube/kinds.ts';
import type { Work } from '../../operator/kube/work-queue.ts';
import { ModelUsers } from '../../operator/members/testing/model-users.ts';
import type { Members } from '../../operator/members/types.ts';
import { raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import { type RaftUserObject, raftUserKind } from '../../operator/observe/user-kind.ts';
import { UserController } from '../../operator/users/controller/user-controller.ts';
import { decodeSecretData, encodeSecretData } from '../../operator/users/controller/user-secret.ts';
import { parseUserId } from '../../operator/users/names.ts';
import { type Fields, type Live, ObjectStore } from './simulation/object-store.ts';
import { type Fault, FaultInjector, SimApi } from './simulation/sim-api.ts';
import { PromptCache, StaleCache } from './simulation/stale-cache.ts';
import { KEY, NAME, NAMESPACE } from './simulation/stored-cluster.ts';
import { auditWrites } from './simulation/write-audit.ts';

export const START_MS = Date.parse('2026-03-10T12:00:30Z');
export const available = {
  conditions: [{ type: 'Available', status: 'True' }],
  members: [{ name: 'c-0', role: 'Leader', ready: true }],
};

/** A RaftUser or Secret: `NAME` in the cluster's namespace, or `NAME@NAMESPACE`. */
type Reference = string;

const nameOf = (reference: Reference) => parseUserId(reference, NAMESPACE);

export class UserWorld {
  readonly store = new ObjectStore(() => new Date(START_MS).toISOString());
  readonly events: string[] = [];
  readonly members: ModelUsers = new ModelUsers((change) => this.#gate.write(change));
  /** Kinds whose writes an admission webhook rejects. */
  readonly refusedKinds = new Set<string>();
  /** The client CA; null without TLS. */
  ca: KeyPair | null = null;
  readonly leadership = { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY };
  nowMs = 0;
  readonly #unsafeWrites: string[] = [];
  #gate: FaultInjector;
  #controller!: UserController;
  #caches: readonly StaleCache<never>[] = [];
  #passwords = 0;
  #restores = 0;

  constructor(fault: Fault = null, spec: object = {}, status: object = available) {
    const { apiVersion, kind } = raftClusterKind;
    // Nothing here enables authentication, for which a RaftUser would otherwise wait.
    const given = { authentication: 'Disabled', ...spec };
    this.store.create({ apiVersion, kind, metadata: { namespace: NAMESPACE, name: NAME }, spec: given, status });
    this.#gate = this.#start(fault);
  }

  createUser(reference: Reference, spec: Partial<RaftUserSpec> = {}): void {
    const { apiVersion, kind } = raftUserKind;
    const metadata = nameOf(reference);
    const permissions = [{ prefix: `${metadata.name}/`, access: 'ReadWrite' }];
    const home = metadata.namespace === NAMESPACE ? {} : { clusterNamespace: NAMESPACE };
    const given = { clusterName: NAME, ...home, permissions, authentication: 'Password', ...spec };
    this.store.create({ apiVersion, kind, metadata, spec: given, status: { observedGeneration: -1 } });
  }

  createSecret(reference: Reference, texts: Record<string, string>, metadata: object = {}): void {
    const data = encodeSecretData(texts);
    this.store.create({ apiVersion: 'v1', kind: 'Secret', metadata: { ...nameOf(reference), ...metadata }, data });
  }

  get(kind: string, reference: Reference): Live {
    const { namespace, name } = nameOf(reference);
    return this.store.get(kind, namespace, name) ?? assert.fail(`${kind} ${reference} does not exist`);
  }

  patch(kind: string, reference: Reference, patch: Fields): void {
    const { namespace, name } = nameOf(reference);
    this.store.patch(kind, namespace, name, patch);
  }

  /** Deletes an object and, unless `isCollected` is false, garbage collects its Secrets. */
  delete(kind: string, reference: Reference, isCollected = true): void {
    const { uid, namespace = '', name } = this.get(kind, reference).metadata;
    this.store.delete(kind, namespace, name);
    if (isCollected) this.collect(uid);
  }

  collect(uid: string): void {
    for (const { metadata } of this.store.list('Secret'))
      if (metadata.ownerReferences?.some((owner) => owner.uid === uid))
        this.store.delete('Secret', metadata.namespace ?? '', metadata.name);
  }

  /** Saves the cluster's users. The returned function restores them into a cluster with a new ID. */
  backUp(): () => void {
    const [users, roles] = [new Map(this.members.users), new Map(this.members.roles)];
    return () => {
      Object.assign(this.members, { users: new Map(users), roles: new Map(roles) });
      this.patch(raftClusterKind.kind, NAME, { status: { clusterID: `restored-${++this.#restores}` } });
      // A restore takes long enough for the caches to see it.
      this.updateCaches();
    };
  }

  updateCaches(): void {
    for (const cache of this.#caches) cache.catchUp();
  }

  restartOperator(): void {
    this.#gate = this.#start(null);
  }

  /** Reconciles until nothing changes. Returns the last requeue delay. */
  async settle(): Promise<number | undefined> {
    const { store, members } = this;
    const state = () =>
      JSON.stringify([[...store.objects.values()], [...members.users], [...members.roles], members.limits]);
    let work: Work = {};
    for (let unchanged = 0, rounds = 0; unchanged < 2; rounds++) {
      assert.ok(rounds < 50, 'the controller does not converge');
      const before = state();
      try {
        work = await this.#controller.reconcile(KEY);
      } catch (error) {
        if (!this.#gate.isDead) throw error;
      }
      if (this.#gate.isDead) this.restartOperator();
      // The caches lag by one reconciliation.
      unchanged = state() === before ? unchanged + 1 : 0;
      this.updateCaches();
    }
    assert.deepEqual(this.#unsafeWrites, []);
    return work.againAfterMs;
  }

  /** The decoded data of a Secret; empty if it does not exist. */
  secret(reference: Reference): Record<string, string> {
    const { namespace, name } = nameOf(reference);
    return decodeSecretData((this.store.get('Secret', namespace, name) ?? {}) as Secret);
  }

  /** Whether the login in a Secret works and has the RaftUser's role. */
  admits(user: Reference, secret: Record<string, string> = this.secret(user.replace(/(?=@|$)/, '-quorate'))): boolean {
    const login = { user: secret['ETCDCTL_USER']!, password: secret['ETCDCTL_PASSWORD']! };
    return this.members.admits(login, `raftuser/${user}`);
  }

  /** Whether the certificate's user exists and has the role of `orders`. */
  admitsCertificate({ subject }: X509Certificate): boolean {
    const user = /CN=(.*)/.exec(subject)![1]!;
    return this.members.admits({ user, password: null }, 'raftuser/orders');
  }

  readiness(reference: Reference): { readonly reason: UserReason; readonly message: string } | undefined {
    const user = this.get(raftUserKind.kind, reference) as unknown as RaftUserObject;
    const [condition] = user.status?.conditions ?? [];
    return condition && { reason: condition.reason as UserReason, message: condition.message };
  }

  #start(fault: Fault): FaultInjector {
    const gate = new FaultInjector(
      () => 0,
      () => undefined,
    );
    gate.fault = fault;
    const admission = {
      refusedKinds: this.refusedKinds,
      mutated: (_: string, written: Record<string, unknown>) => written,
      wrote: () => undefined,
    };
    const api = new SimApi(this.store, gate, admission, new Map(), () => ({ outcome: 'Absent' }));
    const clusters = new StaleCache(raftClusterKind, this.store, null);
    const users = new StaleCache(raftUserKind, this.store, null);
    const secrets = new StaleCache(secretKind, this.store, 'quorate.dev/cluster');
    this.#caches = [clusters, users, secrets] as unknown as readonly StaleCache<never>[];
    this.#controller = new UserController({
      operatorName: 'quorate-system/quorate-operator',
      namespace: null,
      api: auditWrites(api, this.#unsafeWrites),
      caches: {
        ...{ clusters, users, secrets },
        pods: new PromptCache(podKind, this.store, null),
        networkPolicies: new PromptCache(networkPolicyKind, this.store, null),
        namespaces: new PromptCache(namespaceKind, this.store, null),
      },
      leadership: this.leadership,
      clock: {
        nowMs: () => this.nowMs,
        wallMs: () => START_MS + this.nowMs,
        soon: queueMicrotask,
        after: () => ({ cancel: () => undefined }),
      },
      log: { write: () => undefined, child: () => assert.fail(), flush: () => undefined },
      events: { record: (_, { reason, message }) => void this.events.push(`${reason}: ${message}`) },
      membersOf: async () => ({ users: () => this.members }) as unknown as Members,
      caOf: async () => this.ca?.certificatePem ?? null,
      newPassword: () => `password-${++this.#passwords}`,
    });
    return gate;
  }
}
