/**
 * In-memory state for one RaftCluster across reconciliations. None of it is essential: a new operator process rebuilds
 * it with extra requests. Durable state belongs in the status.
 */

import { backoffMs } from '../../platform/runtime/backoff.ts';
import { contentOf, objectOf, type ResourceWrite } from '../actions/resource-writes.ts';
import type { RefusedWrite } from '../api/refused-write.ts';
import type { RaftClusterStatus } from '../api/types.ts';
import { actionKey } from '../decide/blocked-actions.ts';
import type { Random } from '../kube/types.ts';
import type { MemberTls } from '../members/connections.ts';
import type { BlockedAction } from '../observe/types.ts';
import type { Action } from '../plan/actions.ts';
import { BlockedWork } from './blocked-work.ts';
import { RequeueBackoff } from './requeue-backoff.ts';
import { SecretReader } from './secret-reader.ts';
import { SoleOperator } from './sole-operator.ts';
import { WebhookMutations } from './webhook-mutations.ts';

/** The retry interval of an action that a member or a PodDisruptionBudget has deferred. */
export const DEFERRED_MS = 2000;

export class ClusterMemory {
  readonly requeueBackoff = new RequeueBackoff();
  readonly refusals: BlockedWork<ResourceWrite, RefusedWrite>;
  readonly mutations = new WebhookMutations();
  readonly blockedActions: BlockedWork<Action, Omit<BlockedAction, 'key' | 'attempts'>>;
  readonly soleOperator = new SoleOperator();
  readonly secrets = new SecretReader();
  /** Caches the result of validating the Secrets, because parsing certificates is expensive. */
  goodSecrets: {
    readonly versions: string;
    readonly untilMs: number;
    readonly certificates: RaftClusterStatus['certificates'];
  } | null = null;
  /** Caches the certificates from user-provided Secrets, which no watch cache contains, by the Secret's name. */
  readonly userTls = new Map<string, { readonly tls: MemberTls | null; readonly untilMs: number }>();
  /** The last result that `pollLeader` got from a member; null before the first poll. */
  lastPollResult: string | null = null;

  constructor(random: Random) {
    const backoff = (minMs: number, attempts: number): number => backoffMs({ minMs, maxMs: 60_000 }, attempts, random);
    this.refusals = new BlockedWork(writeKey, (attempts) => backoff(5000, attempts));
    this.blockedActions = new BlockedWork(actionKey, (attempts, { cause }) =>
      cause === 'Deferred' ? DEFERRED_MS : backoff(2000, attempts),
    );
  }
}

/** The key includes the content, because the API server may accept another version of a refused object. */
function writeKey(write: ResourceWrite): string {
  const { kind, name } = objectOf(write);
  return `${kind}/${name} ${contentOf(write)}`;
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
