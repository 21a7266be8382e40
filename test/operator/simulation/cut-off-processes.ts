/**
 * Models the member processes on a partitioned node. They run until its kubelet reconnects, even after their pods and
 * claims are gone. Until a peer reaches them, they report the membership from before the partition.
 */
import type { ApiStatus } from '../../../client/api/status.ts';
import { QuorateError } from '../../../client/errors.ts';
import type { Pod } from '../../../operator/kube/kinds.ts';
import type { Cache } from '../../../operator/kube/types.ts';
import type { Members } from '../../../operator/members/types.ts';
import { nodeOf } from './nodes.ts';
import { memberPods } from './pods.ts';
import { NAMESPACE } from './stored-cluster.ts';
import type { World } from './world.ts';

type Process = { readonly node: string; readonly status: ApiStatus };

export class CutOffProcesses {
  readonly #world: World;
  readonly #byPodUid = new Map<string, Process>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Call before the controllers' step, in which a partition takes effect. */
  step(): void {
    const { store, nodes, members } = this.#world;
    for (const [uid, { node }] of this.#byPodUid) if (!nodes.isPartitioned(node)) this.#byPodUid.delete(uid);
    for (const pod of memberPods(store)) {
      const { uid, name } = pod.metadata;
      if (!nodes.isPartitioned(nodeOf(pod)) || members.directoryOf(name) === null) continue;
      const { peers: _, ...status } = members.statusOf(name);
      if (status.role === 'Leader') status.role = 'Follower';
      this.#byPodUid.set(uid, { node: nodeOf(pod), status: { ...status, leader: 0 } });
    }
  }

  /** The operator takes a member's address from its pod cache, so it can reach an old process instead of its successor. */
  route(api: Members, pods: Pick<Cache<Pod>, 'get'>): Members {
    const { store, nodes } = this.#world;
    const status = async (name: string): Promise<ApiStatus> => {
      const uid = pods.get(NAMESPACE, name)?.metadata.uid ?? '';
      const process = this.#byPodUid.get(uid);
      if (process === undefined) return this.#addLastContacts(await api.status(name));
      if (!nodes.isReachedBy('operator', process.node)) throw new QuorateError('unreachable', `${name} times out`);
      if (nodes.noContactForMs(process.node) !== null) return process.status;
      const hasPod = store.get('Pod', NAMESPACE, name)?.metadata.uid === uid;
      return hasPod ? api.status(name) : { ...process.status, state: 'Parked', reason: 'Removed' };
    };
    return { ...api, status };
  }

  #addLastContacts(status: ApiStatus): ApiStatus {
    for (const {
      node,
      status: { member_id },
    } of this.#byPodUid.values()) {
      const peer = status.peers?.find(({ id }) => id === member_id);
      if (peer !== undefined) peer.last_contact_ms ??= this.#world.nodes.noContactForMs(node);
    }
    return status;
  }
}
