/** Judges each reconciliation by its consequences, with the invariants of the model checker. */
import type { ApiMember } from '../../../client/types.ts';
import { annotations, volumeName } from '../../../operator/api/names.ts';
import { harmDone, isWanted, type Outlook } from '../../../operator/decide/testing/consequences.ts';
import { raftClusterKind, readCluster } from '../../../operator/observe/cluster-kind.ts';
import { templateHash } from '../../../operator/resources/pod-template.ts';
import { BROKEN } from './images.ts';
import type { ModelMembers } from './model-members.ts';
import { isTooLarge, type Nodes } from './nodes.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';
import { memberContainerOf } from './policies.ts';
import { NAME, NAMESPACE, type StoredCluster } from './stored-cluster.ts';

type SetSpec = { replicas: number; ordinals?: { start?: number }; template: Pick<Live, 'metadata'> };

export class Consequences {
  readonly #cluster: StoredCluster;
  readonly #store: ObjectStore;
  readonly #members: ModelMembers;
  readonly #nodes: Nodes;
  /** The hash of the voters' template, if it never starts and the operator has reported one of its pods. */
  #failedTemplate: string | null = null;
  /** The hash of a template that failed after the operator restarted a member with it, and that the spec still has. */
  #failedTrial: string | null = null;
  /** The members that the operator has stopped, and that have not served since. */
  readonly #restarting = new Set<string>();

  constructor(cluster: StoredCluster, store: ObjectStore, members: ModelMembers, nodes: Nodes) {
    this.#cluster = cluster;
    this.#store = store;
    this.#members = members;
    this.#nodes = nodes;
  }

  outlook(): Outlook {
    const status = this.#cluster.status();
    const id = status.clusterID ?? '';
    const members = this.#members.rafts.get(id)?.members ?? [];
    const namesWhere = (holds: (member: ApiMember) => boolean) => members.filter(holds).map(({ name }) => name);
    const claimOf = ({ name }: ApiMember) => this.#store.get('PersistentVolumeClaim', NAMESPACE, volumeName(name));
    const hasData = (member: ApiMember): boolean => {
      const claim = claimOf(member);
      if (claim === null || this.#nodes.missingForMs(claim) !== null) return false;
      const directory = this.#members.directories.get(claim.metadata.uid);
      return directory?.incarnation === member.incarnation && directory.hasState && !directory.isDamaged;
    };
    const isDurable = (member: ApiMember): boolean => claimOf(member)?.metadata.deletionTimestamp === undefined;
    return {
      members: namesWhere(() => true),
      voters: namesWhere(({ role }) => role === 'Voter'),
      serving: namesWhere((member) => this.#members.isAlive(id, member) && this.#keepsPod(member.name)),
      intact: namesWhere((member) => hasData(member) && (isDurable(member) || this.#keepsPod(member.name))),
      durable: namesWhere((member) => hasData(member) && isDurable(member)),
      wanted: namesWhere(({ name }) => isWanted(status, name)),
    };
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
      for (const name of before.serving) {
        if (after.serving.includes(name) || isHibernating) this.#restarting.delete(name);
        else this.#restarting.add(name);
      }
      const isTemplateFailed = this.#failedTemplate !== null || this.#isRetryUnsafe(before);
      return harmDone(before, after, { isHibernating, isTemplateFailed });
    };
  }

  /** A failed template may be tried again only if the quorum can spare a voter, and the member can be restored. */
  #isRetryUnsafe({ voters }: Outlook): boolean {
    if (this.#failedTrial === null || this.#failedTrial !== this.#templateHash(NAME)) return false;
    const saved = this.#store.get('StatefulSet', NAMESPACE, NAME)?.metadata.annotations?.[annotations.provenTemplate];
    return voters.length <= 2 || saved === undefined;
  }

  #watchTemplate(): void {
    const { members } = this.#cluster.status();
    const hash = this.#templateHash(NAME);
    if (members === undefined || hash !== this.#failedTemplate) this.#failedTemplate = null;
    for (const { name, reason } of members ?? []) {
      const pod = this.#store.get('Pod', NAMESPACE, name);
      if (pod === null) continue;
      const isBroken = memberContainerOf(pod['spec'] as Fields).image.endsWith(BROKEN);
      if (!(isBroken && reason === 'ImagePullBackOff') && !(isTooLarge(pod) && reason === 'Unschedulable')) continue;
      const failing = pod.metadata.annotations?.[annotations.templateHash] ?? null;
      if (failing === hash) this.#failedTemplate = hash;
      if (this.#restarting.has(name)) this.#failedTrial = failing;
    }
    if (this.#failedTrial !== null && (members === undefined || this.#failedTrial !== this.#wantedHash()))
      this.#failedTrial = null;
  }

  #wantedHash(): string {
    const cluster = readCluster(this.#store.get(raftClusterKind.kind, NAMESPACE, NAME)!);
    return templateHash(cluster, { image: cluster.spec.image ?? cluster.status.image ?? '' }, 'Voters');
  }

  #templateHash(set: string): string | null {
    return this.#setSpec(set)?.template.metadata.annotations?.[annotations.templateHash] ?? null;
  }

  #setSpec(name: string): SetSpec | undefined {
    return this.#store.get('StatefulSet', NAMESPACE, name)?.['spec'] as SetSpec | undefined;
  }

  #keepsPod(name: string): boolean {
    const pod = this.#store.get('Pod', NAMESPACE, name);
    if (pod === null || pod.metadata.deletionTimestamp !== undefined) return false;
    const set = this.#setSpec(name.slice(0, name.lastIndexOf('-')));
    const index = Number(name.slice(name.lastIndexOf('-') + 1)) - (set?.ordinals?.start ?? 0);
    return set === undefined || (index >= 0 && index < set.replicas);
  }
}
