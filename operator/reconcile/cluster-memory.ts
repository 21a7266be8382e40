/**
 * What the operator remembers of one RaftCluster from one pass to the next. Nothing here may be needed: the next operator
 * begins without it, and finds it out at the price of a request. What must survive is in the status.
 */
import type { RaftClusterStatus } from '../api/types.ts';
import type { Random } from '../kube/types.ts';
import type { MemberTls } from '../members/connections.ts';
import { BlockedActions } from './blocked-actions.ts';
import { Refusals } from './refusals.ts';
import { RequeueBackoff } from './requeue-backoff.ts';
import { SoleOperator } from './sole-operator.ts';
import { WebhookMutations } from './webhook-mutations.ts';

export class ClusterMemory {
  readonly requeueBackoff = new RequeueBackoff();
  readonly refusals: Refusals;
  readonly mutations = new WebhookMutations();
  readonly blockedActions: BlockedActions;
  readonly soleOperator = new SoleOperator();
  /** The Secrets that were found good, and until when that holds: reading a certificate costs time. */
  goodSecrets: {
    readonly versions: string;
    readonly untilMs: number;
    readonly certificates: RaftClusterStatus['certificates'];
  } | null = null;
  /** The certificate in a Secret of the user's, and until when it need not be read again: no cache has such Secrets. */
  userTls: { readonly tls: MemberTls | null; readonly untilMs: number } | null = null;
  /** What a member said last when it was asked who leads; null before the first answer. */
  heard: string | null = null;

  constructor(random: Random) {
    this.refusals = new Refusals(random);
    this.blockedActions = new BlockedActions(random);
  }
}

/** The memories of all RaftClusters, by `NAMESPACE/NAME`. */
export class ClusterMemories {
  readonly #random: Random;
  readonly #memories = new Map<string, ClusterMemory>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** The memory of this RaftCluster, which begins with the first question for it. */
  of(key: string): ClusterMemory {
    const known = this.#memories.get(key);
    if (known !== undefined) return known;
    const memory = new ClusterMemory(this.#random);
    this.#memories.set(key, memory);
    return memory;
  }

  /** Forgets a RaftCluster that is gone. Whoever still works on it keeps what it has, and nobody else sees it. */
  forget(key: string): void {
    this.#memories.delete(key);
  }
}
