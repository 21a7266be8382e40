/** Judges each reconciliation by its consequences, with the invariants of the model checker. */

import type { ApiMember } from '../../../client/api/membership.ts';
import { annotations, volumeName } from '../../../operator/api/names.ts';
import { harmDone, isQuorum, isWanted, type Outlook } from '../../../operator/decide/testing/consequences.ts';
import { isForfeited } from './dead-node.ts';
import { BROKEN, CRASHING } from './images.ts';
import { isTooLarge } from './nodes.ts';
import type { Live } from './object-store.ts';
import { findClaim, podImage } from './pods.ts';
import { RetryChecker } from './retry-checker.ts';
import { NAME, NAMESPACE, type StoredCluster } from './stored-cluster.ts';
import type { World } from './world.ts';

type SetSpec = { replicas: number; ordinals?: { start?: number }; template: Pick<Live, 'metadata'> };

export class Consequences {
  readonly #cluster: StoredCluster;
  readonly #world: World;
  /** The hash of the voters' template, if it never starts and the operator has reported one of its pods. */
  #failedTemplate: string | null = null;
  readonly #retries: RetryChecker;
  /** The member that each paused reconciliation was entitled to remove. */
  readonly #pausedRemovals = new Map<Promise<unknown>, string>();

  constructor(cluster: StoredCluster, world: World, nowMs: () => number) {
    this.#retries = new RetryChecker(world.store, nowMs);
    this.#cluster = cluster;
    this.#world = world;
  }

  outlook(): Outlook {
    const status = this.#cluster.status();
    const id = status.clusterID ?? '';
    const members = this.#world.members.rafts.get(id)?.members ?? [];
    const namesWhere = (holds: (member: ApiMember) => boolean) => members.filter(holds).map(({ name }) => name);
    const claimOf = ({ name }: ApiMember) =>
      this.#world.store.get('PersistentVolumeClaim', NAMESPACE, volumeName(name));
    const hasData = (member: ApiMember): boolean => {
      const claim = claimOf(member);
      if (claim === null || this.#world.nodes.missingForMs(claim) !== null) return false;
      const directory = this.#world.members.directories.get(claim.metadata.uid);
      return directory?.incarnation === member.incarnation && directory.hasState && !directory.isDamaged;
    };
    const isDurable = (member: ApiMember): boolean => claimOf(member)?.metadata.deletionTimestamp === undefined;
    return {
      members: namesWhere(() => true),
      voters: namesWhere(({ role }) => role === 'Voter'),
      serving: namesWhere((member) => this.#world.members.isAlive(id, member) && this.#keepsPod(member.name)),
      intact: namesWhere((member) => hasData(member) && (isDurable(member) || this.#keepsPod(member.name))),
      durable: namesWhere((member) => hasData(member) && isDurable(member)),
      wanted: namesWhere(({ name }) => isWanted(status, name) && !this.#isForfeited(name)),
    };
  }

  /** A removal that is already under way may arrive after its member has returned. No operator can prevent that. */
  recordPause(reconciliation: Promise<unknown>): void {
    const name = this.#cluster.status().replacing?.name;
    if (name === undefined || !isForfeited(name, this.#cluster, this.#world)) return;
    this.#pausedRemovals.set(reconciliation, name);
    void reconciliation.then(() => this.#pausedRemovals.delete(reconciliation));
  }

  #isForfeited(name: string): boolean {
    return [...this.#pausedRemovals.values()].includes(name) || isForfeited(name, this.#cluster, this.#world);
  }

  /** Call before a reconciliation. The result checks it afterward, and returns the violated invariants. */
  watch(): () => readonly string[] {
    const { clusterID, quorumRecovery } = this.#cluster.status();
    const isRecovering = ['StoppingOthers', 'Recovering', 'WipingOthers'].includes(quorumRecovery?.step ?? '');
    this.#watchTemplate();
    if (clusterID === undefined || isRecovering) return () => [];
    const before = this.outlook();
    return () => {
      if (this.#cluster.isDiscarded() || this.#cluster.status().clusterID !== clusterID) return [];
      this.#watchTemplate();
      const isHibernating = this.#cluster.spec()['replicas'] === 0;
      const after = this.outlook();
      return [
        ...harmDone(before, after, { isHibernating, isTemplateFailed: this.#failedTemplate !== null }),
        ...(isHibernating ? [] : this.#retries.check(before, after)),
        ...this.#checkOffer(quorumRecovery?.nonce, before),
      ];
    };
  }

  /** A recovery loses writes, so it must not be offered while a quorum of intact disks is within reach. */
  #checkOffer(previousNonce: string | undefined, outlook: Outlook): readonly string[] {
    const offer = this.#cluster.status().quorumRecovery;
    if (offer?.step !== 'Offered' || offer.nonce === previousNonce) return [];
    const reachable = outlook.durable.filter((name) =>
      this.#world.nodes.canReachDisk(
        findClaim(this.#world.store, name)!,
        this.#world.store.get('Pod', NAMESPACE, name),
      ),
    );
    return isQuorum(reachable, outlook)
      ? [`a recovery is offered although the disks of ${reachable.join(', ')} are intact`]
      : [];
  }

  #watchTemplate(): void {
    const { members } = this.#cluster.status();
    const hash = this.#templateHash(NAME);
    if (members === undefined || hash !== this.#failedTemplate) this.#failedTemplate = null;
    const failing = (members ?? []).flatMap(({ name, reason }) => {
      const pod = this.#world.store.get('Pod', NAMESPACE, name);
      return pod !== null && reason !== undefined && reason === predictFailure(pod) ? [pod] : [];
    });
    if (failing.some(({ metadata }) => metadata.annotations?.[annotations.templateHash] === hash))
      this.#failedTemplate = hash;
    if (members === undefined) this.#retries.forgetFailures();
    else this.#retries.recordFailures(failing);
  }

  #templateHash(set: string): string | null {
    return this.#setSpec(set)?.template.metadata.annotations?.[annotations.templateHash] ?? null;
  }

  #setSpec(name: string): SetSpec | undefined {
    return this.#world.store.get('StatefulSet', NAMESPACE, name)?.['spec'] as SetSpec | undefined;
  }

  #keepsPod(name: string): boolean {
    const pod = this.#world.store.get('Pod', NAMESPACE, name);
    if (pod === null || pod.metadata.deletionTimestamp !== undefined) return false;
    const set = this.#setSpec(name.slice(0, name.lastIndexOf('-')));
    const index = Number(name.slice(name.lastIndexOf('-') + 1)) - (set?.ordinals?.start ?? 0);
    return set === undefined || (index >= 0 && index < set.replicas);
  }
}

/** The reason for which the pod's template keeps it from running; null if the template can run. */
function predictFailure(pod: Live): string | null {
  if (isTooLarge(pod)) return 'Unschedulable';
  if (podImage(pod).endsWith(BROKEN)) return 'ImagePullBackOff';
  return podImage(pod).endsWith(CRASHING) ? 'CrashLoopBackOff' : null;
}
