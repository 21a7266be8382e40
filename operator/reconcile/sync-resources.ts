/**
 * Makes the resource writes of one reconciliation. A refused object blocks neither the other writes nor the action. The
 * rules see the refusal and decide what must wait for it.
 */

import type { Clock } from '../../platform/runtime/clock.ts';
import { type ChildWrite, hadNoEffect, mutatedFields } from '../actions/children.ts';
import type { LeaseDeadline } from '../actions/lease-deadline.ts';
import { mutatedEvent, refusedWriteEvent, writeEvents } from '../actions/resource-events.ts';
import {
  applyResourceWrite,
  type CompletedWrite,
  objectOf,
  type ResourceWrite,
  refusalOf,
} from '../actions/resource-writes.ts';
import type { RefusedWrite } from '../api/refused-write.ts';
import type { RaftCluster } from '../api/types.ts';
import { isKubeError } from '../kube/errors.ts';
import type { KubeApi } from '../kube/types.ts';
import type { ActionEvent } from '../plan/actions.ts';
import { errorCode } from '../telemetry/error-code.ts';
import type { Log } from '../telemetry/logging.ts';
import type { OperatorMetrics } from '../telemetry/metrics.ts';
import type { ClusterMemory } from './cluster-memory.ts';

export type SyncParts = {
  readonly api: KubeApi;
  readonly clock: Clock;
  readonly clusterDomain: string;
  readonly metrics: OperatorMetrics;
  readonly memory: Pick<ClusterMemory, 'refusals' | 'mutations'>;
  readonly deadline: LeaseDeadline;
  readonly log: Log;
  readonly emit: (note: ActionEvent) => void;
};

/**
 * @returns `Allowed` if a previously refused write succeeded; otherwise `Refused` if a write was newly refused
 * @throws KubeError if the failure is not specific to one object; earlier writes are still reported
 */
export async function syncResources(
  cluster: RaftCluster,
  writes: readonly ResourceWrite[],
  { api, clock, clusterDomain, metrics, memory: { refusals, mutations }, deadline, log, emit }: SyncParts,
): Promise<'Allowed' | 'Refused' | null> {
  const done: CompletedWrite[] = [];
  const altered: ChildWrite[] = [];
  let [isRefused, isAllowed] = [false, false];
  // After a write times out, defer the rest to the next reconciliation. They could be equally slow, and the action
  // would never run.
  let slow: RefusedWrite | null = null;
  try {
    for (const one of writes) {
      const { kind, name } = objectOf(one);
      const { verb } = one;
      if (slow !== null) {
        const errorMessage = `not attempted after ${slow.errorMessage}`;
        const untried = { ...objectOf(one), errorMessage, advice: slow.advice };
        isRefused = refusals.note(one, untried, clock.nowMs())?.errorMessage !== untried.errorMessage || isRefused;
        continue;
      }
      log.write('info', 'write_child', { verb, kind, name });
      metrics.childWrites.inc({ verb, kind });
      try {
        const { completed, kept } = await applyResourceWrite(one, cluster, {
          api,
          deadline,
          around: { nowMs: clock.wallMs(), clusterDomain },
        });
        if (kept === undefined || !hadNoEffect(kept)) done.push(completed);
        if (kept !== undefined && mutations.note(kept)) altered.push({ ...kept.write, fields: mutatedFields(kept) });
      } catch (error) {
        const refused = refusalOf(one, error);
        if (refused === null) throw error;
        log.write('warn', 'write_refused', { verb, kind, name, message: (error as Error).message });
        metrics.reconcileErrors.inc({ error: errorCode(error) });
        emit(refusedWriteEvent(refused));
        isRefused = refusals.note(one, refused, clock.nowMs())?.errorMessage !== refused.errorMessage || isRefused;
        if (isKubeError(error, 'Timeout')) slow = refused;
        continue;
      }
      isAllowed = refusals.clear(one) || isAllowed;
    }
  } finally {
    for (const note of writeEvents(done)) emit(note);
    if (altered.length > 0) emit(mutatedEvent(altered));
  }
  if (isAllowed) return 'Allowed';
  return isRefused ? 'Refused' : null;
}
