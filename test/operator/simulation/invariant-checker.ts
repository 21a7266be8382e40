/** Checks a simulated cluster: safety invariants after each step, and liveness in the steady state. */

import type { ApiMember } from '../../../client/api/membership.ts';
import { annotations, argoCdProtection, labels, volumeName } from '../../../operator/api/names.ts';
import type { RaftClusterSpec, RaftClusterStatus } from '../../../operator/api/types.ts';
import type { Pod } from '../../../operator/kube/kinds.ts';
import type { Cache } from '../../../operator/kube/types.ts';
import { raftClusterKind } from '../../../operator/observe/cluster-kind.ts';
import { checkForcedDeletion, isForfeited } from './dead-node.ts';
import { isDestructiveAdvice } from './destructive-advice.ts';
import { asksForLess, capacityOf, wrongSize } from './disk-growth.ts';
import { BROKEN } from './images.ts';
import { nodeOf, QUARANTINE_MS } from './nodes.ts';
import type { Live } from './object-store.ts';
import { isPodReady } from './pods.ts';
import { hasQuorumOfData } from './progress/obstacles.ts';
import { FORMER, NAME, NAMESPACE, type StoredCluster } from './stored-cluster.ts';
import type { World } from './world.ts';

/** The secret part of the restore URL. */
export const URL_SIGNATURE = 'signature=hidden';

export class InvariantChecker {
  readonly #cluster: StoredCluster;
  readonly #world: World;
  /** The start time of the most recently checked replacement. */
  #lastChecked = '';
  /** The objects that must not be deleted, with the reason. */
  readonly #guarded = new Map<Live, string>();

  /** The UIDs of the claims that the user has deleted. */
  readonly #deletedByUser = new Set<string>();

  constructor(cluster: StoredCluster, world: World) {
    this.#cluster = cluster;
    this.#world = world;
  }

  /** Throws if a safety invariant is violated. */
  check(): void {
    const { problems } = this.#world.members;
    if (problems.length > 0) throw new Error(problems.join('; '));
    this.#checkVolumes();
    this.#checkReplacement();
    for (const [object, reason] of this.#guarded) {
      const { kind, metadata } = object;
      // The operator may move a healthy voter to another node at any time.
      if (this.#cluster.status().lastMove?.podUID === metadata.uid) {
        this.#guarded.delete(object);
        continue;
      }
      const now = this.#world.store.get(kind, NAMESPACE, metadata.name)?.metadata;
      if (now?.uid !== metadata.uid || now.deletionTimestamp !== undefined)
        throw new Error(`${kind} ${metadata.name} is deleted although ${reason}`);
    }
  }

  /** Checks that only the spec has the restore URL once the cluster has formed. */
  mustHaveForgottenUrl(): void {
    if (this.#cluster.status().hasFormed !== true) return;
    const { store } = this.#world;
    const secrets = store.list('Secret').flatMap(({ data }) => Object.values((data ?? {}) as Record<string, string>));
    const text = JSON.stringify([store.list('Pod'), store.list('StatefulSet'), secrets.map(atob)]);
    if (text.includes(URL_SIGNATURE)) throw new Error('the restore URL outlives the bootstrap');
  }

  /** From now on, fails if one of these objects is deleted. */
  guard(objects: readonly Live[], reason: string): void {
    for (const object of objects) this.#guarded.set(object, reason);
  }

  recordForcedDeletion(pod: Live): void {
    this.#world.members.problems.push(...checkForcedDeletion(pod, this.#cluster, this.#world));
  }

  allowDeletion(claim: Live): void {
    this.#deletedByUser.add(claim.metadata.uid);
  }

  releaseGuards(): void {
    this.check();
    this.#guarded.clear();
  }

  /** Checks a status at the time that it is computed: if it says Ready, the cluster really serves as specified. */
  checkReady(spec: RaftClusterSpec, { conditions = [], clusterID = '' }: RaftClusterStatus): void {
    if (!conditions.some(({ type, status }) => type === 'Ready' && status === 'True')) return;
    const members = this.#world.members;
    // Until the pod turns unready, a stopped member looks like one that only the operator cannot reach.
    const alive = members
      .votersOf(clusterID)
      .filter((voter) => members.isAlive(clusterID, voter) || members.directoryOf(voter.name) === null).length;
    if (alive !== spec.replicas) members.problems.push(`Ready is True with ${alive} of ${spec.replicas} voters`);
    if (spec.authentication === 'Enabled' && members.rafts.get(clusterID)?.isAuthEnabled !== true)
      members.problems.push('Ready is True while authentication is disabled');
    const revision = members.rafts.get(clusterID)?.revision ?? 0;
    if (revision < (members.lostRevisions.get(clusterID) ?? 0))
      members.problems.push(`Ready is True at revision ${revision}, whose successors clients have seen before`);
  }

  /**
   * Checks that nothing reports a quorum loss, or suggests a recovery or a restore, while a quorum serves in ready pods.
   *
   * @param pods the operator's cache, because it cannot know of a readiness that it has not received
   */
  checkAdvice(pods: Pick<Cache<Pod>, 'get'>, status: RaftClusterStatus, listTexts: () => readonly string[]): void {
    const { members, store } = this.#world;
    const { clusterID = members.clusterId(), quorumRecovery } = status;
    // An acknowledged recovery reports its progress, also once the survivor serves.
    if (!['Offered', 'Done', undefined].includes(quorumRecovery?.step)) return;
    const voters = members.votersOf(clusterID);
    const isReady = ({ name }: ApiMember): boolean =>
      [store.get('Pod', NAMESPACE, name), pods.get(NAMESPACE, name) as Live | null].every(isPodReady);
    const serving = voters.filter((voter) => members.isAlive(clusterID, voter) && isReady(voter));
    const advice = serving.length > voters.length / 2 ? listTexts().find(isDestructiveAdvice) : undefined;
    if (advice !== undefined) members.problems.push(`a quorum serves, but the operator reports "${advice}"`);
  }

  /** Checks that an intact member is replaced only after the node with its disk has been gone for a while. */
  #checkReplacement(): void {
    const { replacing } = this.#cluster.status();
    if (replacing === undefined || replacing.since === this.#lastChecked) return;
    this.#lastChecked = replacing.since;
    if (isForfeited(replacing.name, this.#cluster, this.#world)) return;
    const claim = this.#world.store.get('PersistentVolumeClaim', NAMESPACE, `data-${replacing.name}`);
    const directory = claim === null ? undefined : this.#world.members.directories.get(claim.metadata.uid);
    // An initial member that never accepted the bootstrap record holds no data.
    if (claim === null || directory === undefined || directory.grant === null) return;
    if (directory.isDamaged || directory.incarnation !== replacing.incarnation) return;
    // A quorum recovery moves a directory to a new cluster, although the former cluster's record still lists it.
    const { members = [] } = this.#world.members.rafts.get(directory.grant.clusterId) ?? {};
    const isMember = members.some(({ incarnation }) => incarnation === directory.incarnation);
    if (isMember && (this.#world.nodes.missingForMs(claim) ?? 0) < QUARANTINE_MS) {
      throw new Error(`${replacing.name} is replaced although its disk is intact, and a new volume cannot help`);
    }
  }

  /** Checks that no volume of a current member was deleted. */
  #checkVolumes(): void {
    const id = this.#cluster.status().clusterID ?? '';
    for (const claim of this.#world.store.list('PersistentVolumeClaim')) {
      if (asksForLess(claim)) throw new Error(`${claim.metadata.name} requests less than its capacity`);
      if (claim.metadata.deletionTimestamp === undefined || this.#cluster.isDiscarded()) continue;
      if (this.#deletedByUser.has(claim.metadata.uid)) continue;
      const incarnation = this.#world.members.directories.get(claim.metadata.uid)?.incarnation;
      const member = this.#world.members.rafts.get(id)?.members.find((one) => one.incarnation === incarnation);
      if (member !== undefined) throw new Error(`the volume of member ${member.name} is deleted`);
    }
  }

  /** Checks that all work that needs no object of this kind is done. Member repair needs none. */
  mustBeHealed(kind: string): void {
    const status = this.#cluster.status();
    const { reason = '', blockers = [] } = status.plan ?? {};
    if (this.#cluster.spec()['replicas'] === 0 || !hasQuorumOfData(this.#world)) return;
    if ([/without Service/, /StatefulSet is being created/].some((one) => one.test(reason))) return;
    const set = this.#world.store.get('StatefulSet', NAMESPACE, NAME)!['spec'] as {
      replicas: number;
      ordinals?: { start?: number };
    };
    const isSetRefused = kind === 'StatefulSet';
    // If the StatefulSet omits a pod or gives it a broken image, the pod cannot be repaired without changing the
    // StatefulSet.
    if (isSetRefused && ((set.ordinals?.start ?? 0) > 0 || JSON.stringify(set).includes(`"${BROKEN}"`))) return;
    const { replicas } = this.#cluster.spec() as { replicas: number };
    if (isSetRefused && (set.replicas < replicas || status.quorumRecovery !== undefined)) return;
    // Without a quorum, every pod with data must run first, which requires resizing the StatefulSet.
    const id = status.clusterID ?? '';
    if (isSetRefused && !this.#world.members.hasQuorum(id) && reason === 'members with data must run') return;
    // Waking hibernated members requires resizing their StatefulSet.
    if (isSetRefused && status.hibernation !== undefined) return;
    const members = this.#world.members.rafts.get(id)?.members ?? [];
    const dead = members.filter((member) => !this.#world.members.isAlive(id, member)).map(({ name }) => name);
    if (dead.length > 0 || status.replacing !== undefined) {
      throw new Error(`not repaired while each ${kind} is refused: ${dead.join(', ')}: ${JSON.stringify(status.plan)}`);
    }
    const waits = blockers.some((blocker) => /cannot be promoted yet/.test(blocker));
    if (!isSetRefused && !waits && this.#world.members.votersOf(id).length !== replicas) {
      throw new Error(`not ${replicas} voters while each ${kind} is refused: ${JSON.stringify(status.plan)}`);
    }
  }

  /** How the members and their volumes differ from the spec; null if they match. */
  differenceFromSpec(): string | null {
    const spec = this.#cluster.spec() as { replicas: number; readReplicas: number };
    const id = this.#world.members.clusterId();
    const members = this.#world.members.rafts.get(id)?.members ?? [];
    const wanted = [
      ...Array.from({ length: spec.replicas }, (_, ordinal) => `Voter ${NAME}-${ordinal}`),
      ...Array.from({ length: spec.readReplicas }, (_, ordinal) => `Learner ${NAME}-read-${ordinal}`),
    ].sort();
    const present = members
      .filter((one) => this.#world.members.isAlive(id, one))
      .map(({ role, name }) => `${role} ${name}`);
    if (JSON.stringify(present.sort()) !== JSON.stringify(wanted) || members.length !== wanted.length) {
      return `the steady state has ${present.join(', ')} instead of ${wanted.join(', ')}`;
    }
    const wrong = this.#ownVolumes().map((claim) => wrongSize(claim, this.#cluster.sizeAskedFor()));
    if (wrong.some((one) => one !== null)) return `in the steady state, ${wrong.find((one) => one !== null)}`;
    const full = this.#ownVolumes().find((claim) => capacityOf(claim) * 0.8 < (this.#world.members.dataBytes ?? 0));
    if (full !== undefined) return `in the steady state, ${full.metadata.name} is nearly full`;
    if (this.#cluster.spec()['bootstrap'] !== undefined && id === FORMER)
      throw new Error('the steady state has the data of a deleted RaftCluster instead of the snapshot');
    return (
      this.#wrongDefaultAccess(id) ??
      this.#wrongLabel(members) ??
      this.#wrongVolume(members) ??
      this.#criticalNode(members)
    );
  }

  /** Checks that a NetworkPolicy exists if and only if the spec asks for one. */
  mustFollowNetworkPolicy(): void {
    const isInService = this.#world.store.get('NetworkPolicy', NAMESPACE, NAME) !== null;
    if (isInService !== (this.#cluster.spec()['networkPolicy'] !== undefined))
      throw new Error(`the steady state ${isInService ? 'has an unwanted NetworkPolicy' : 'lacks its NetworkPolicy'}`);
  }

  #wrongDefaultAccess(clusterId: string): string | null {
    const { authentication, networkPolicy } = this.#cluster.spec();
    const isAnonymous =
      this.#world.members.rafts.get(clusterId)?.isAuthEnabled !== true &&
      !this.#world.store.list('Pod').some((pod) => JSON.stringify(pod).includes('--client-tls-require-client-cert'));
    const isInService = this.#world.store.get('NetworkPolicy', NAMESPACE, `${NAME}-default-access`) !== null;
    if (isInService === (isAnonymous && authentication === undefined && networkPolicy === undefined)) return null;
    return `the steady state ${isInService ? 'has an unwanted' : 'lacks the'} default NetworkPolicy`;
  }

  #wrongLabel(members: readonly ApiMember[]): string | null {
    for (const { metadata } of this.#world.store.list('Pod')) {
      const role = members.find(({ name }) => name === metadata.name)?.role.toLowerCase();
      const label = metadata.labels?.[labels.role];
      if (label !== role) return `in the steady state, ${metadata.name} is labeled ${label}, but its role is ${role}`;
    }
    return null;
  }

  /** Voters must be on different nodes, unless a move was attempted and no other node had capacity. */
  #criticalNode(members: readonly ApiMember[]): string | null {
    const voters = members.filter(({ role }) => role === 'Voter').map(({ name }) => name);
    if (!this.#world.nodes.areDisksMovable || voters.length <= 2 || this.#cluster.status().lastMove !== undefined)
      return null;
    const pods = this.#world.store.list('Pod').filter(({ metadata }) => voters.includes(metadata.name));
    const byNode = Map.groupBy(pods, nodeOf);
    // Of four voters on three nodes, two must share one.
    if (byNode.size === this.#world.nodes.countWorkers()) return null;
    for (const [node, there] of byNode) {
      if (voters.length - there.length <= voters.length / 2)
        return `in the steady state, quorum depends on node ${node}`;
    }
    return null;
  }

  /** The cluster's volumes, excluding unused ones from a deleted RaftCluster, which are left to the user. */
  #ownVolumes(): Live[] {
    const uid = this.#world.store.get(raftClusterKind.kind, NAMESPACE, NAME)?.metadata.uid;
    return this.#world.store
      .list('PersistentVolumeClaim')
      .filter(({ metadata }) => metadata.annotations?.[annotations.ownerUid] === uid);
  }

  #wrongVolume(members: readonly ApiMember[]): string | null {
    for (const { metadata } of this.#ownVolumes()) {
      if (!members.some(({ name }) => metadata.name === volumeName(name))) {
        return `the steady state has ${metadata.name}, which no member needs`;
      }
      const known = metadata.annotations ?? {};
      if (Object.entries(argoCdProtection).some(([name, value]) => known[name] !== value)) {
        return `the steady state has ${metadata.name}, which Argo CD may delete`;
      }
    }
    return null;
  }
}
