/**
 * In-memory state for one RaftCluster across reconciliations. None of it is essential: a new operator process rebuilds
 * it with extra requests. Durable state belongs in the status.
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
  /** Caches the result of validating the Secrets, because parsing certificates is expensive. */
  goodSecrets: {
    readonly versions: string;
    readonly untilMs: number;
    readonly certificates: RaftClusterStatus['certificates'];
  } | null = null;
  /** Caches the certificate from a user-provided Secret, which no watch cache contains. */
  userTls: { readonly tls: MemberTls | null; readonly untilMs: number } | null = null;
  /** The last result that the `LeaderPoller` got from a member; null before the first poll. */
  heard: string | null = null;

  constructor(random: Random) {
    this.refusals = new Refusals(random);
    this.blockedActions = new BlockedActions(random);
  }
}

/** The in-memory state of all RaftClusters, by `NAMESPACE/NAME`. */
export class ClusterMemories {
  readonly #random: Random;
  readonly #memories = new Map<string, ClusterMemory>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns the state of a RaftCluster, creating it on first use. */
  of(key: string): ClusterMemory {
    const known = this.#memories.get(key);
    if (known !== undefined) return known;
    const memory = new ClusterMemory(this.#random);
    this.#memories.set(key, memory);
    return memory;
  }

  /**
   * Drops the state of a deleted RaftCluster. A reconciliation in progress keeps its reference to the old state, but
   * later ones do not see it.
   */
  forget(key: string): void {
    this.#memories.delete(key);
  }
}
