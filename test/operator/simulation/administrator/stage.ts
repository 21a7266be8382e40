/** What an administrator's task can do to a simulated cluster. */

import { raftClusterKind } from '../../../../operator/observe/cluster-kind.ts';
import type { Consequences } from '../consequences.ts';
import type { Controllers } from '../controllers.ts';
import type { InvariantChecker } from '../invariant-checker.ts';
import { type Fields, keyOf, type Live } from '../object-store.ts';
import type { Stage } from '../policy-scenario.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';

export type AdminStage = Stage & {
  readonly checker: InvariantChecker;
  readonly consequences: Consequences;
  /** Like `settle`, but the user does not acknowledge a quorum recovery. */
  readonly settleUnattended: Stage['settle'];
  /** Reconciles with current caches, before any controller or member has moved. */
  readonly reconcileAtOnce: () => Promise<void>;
  /** Starts a new operator process, which remembers nothing. */
  readonly restartOperator: () => void;
  /** While set, the operator is killed after every action, and often before it. */
  readonly crashAfterEveryAction: (isOn: boolean) => void;
  /** Calls `step` from now on, after each move of the controllers. */
  readonly onEveryStep: (step: () => void) => void;
  /** Lets the controllers and the members move once, while the operator does not. */
  readonly stepWorld: () => void;
  /** Requests a pod's eviction, as a drain does. */
  readonly evict: Controllers['evict'];
  /** Advances the clock while nothing else moves. */
  readonly skipTime: (ms: number) => void;
  /** Runs for this many seconds, with stale caches and with operator processes that are killed or paused. */
  readonly proceed: (steps: number) => Promise<void>;
};

/** Longer than every timeout after which the operator gives up on a member. */
export const LONG_MS = 900_000;

export function namespaceObjects({ store }: AdminStage): Live[] {
  return [...store.objects.values()].filter(
    ({ kind, metadata }) => metadata.namespace === NAMESPACE && kind !== 'Event',
  );
}

export async function deleteNamespace(stage: AdminStage): Promise<void> {
  for (const { kind, metadata } of namespaceObjects(stage))
    stage.store.objects.delete(keyOf(kind, NAMESPACE, metadata.name));
  await stage.settle();
}

export function createCluster({ store }: AdminStage, spec: Fields): void {
  const { apiVersion, kind } = raftClusterKind;
  store.create({ apiVersion, kind, metadata: { namespace: NAMESPACE, name: NAME }, spec });
}

/** @param cascade the finalizer that `--cascade` adds; null for a background deletion */
export function deleteCluster({ store, trace }: AdminStage, cascade: string | null): void {
  const { kind } = raftClusterKind;
  const { finalizers = [] } = store.get(kind, NAMESPACE, NAME)!.metadata;
  trace.push(`administrator: deletes the RaftCluster (${cascade ?? 'background'})`);
  if (cascade !== null) store.patch(kind, NAMESPACE, NAME, { metadata: { finalizers: [...finalizers, cascade] } });
  store.delete(kind, NAMESPACE, NAME);
}

/** The reason of the Ready condition. */
export function readyReason({ cluster }: AdminStage): string | undefined {
  return cluster.status().conditions?.find(({ type }) => type === 'Ready')?.reason;
}
