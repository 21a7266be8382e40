/**
 * Breaks a cluster in one way after the other, again and again while there is time, and waits after each until all is well. So no
 * two faults come together, and none comes once something was found.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Gap } from '../../cli/drill/gaps.ts';
import { UserError } from '../../cli/user-error.ts';
import type { Pod } from '../../operator/kube/kinds.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { type Fault, faults, type Target, unhealed } from './faults.ts';
import { isTransient } from './transient-errors.ts';
import type { WorkloadProgress } from './workload-progress.ts';

export type FaultResult = {
  readonly fault: string;
  /** Until all was well again. */
  readonly took_ms: number;
  /** Null when none was worth telling. */
  readonly longest_gap: Gap | null;
};

export type FaultRun = {
  readonly target: Target;
  readonly voters: number;
  readonly workload: WorkloadProgress;
  /** How long the writers go on. */
  readonly forMs: number;
  readonly onFaultResult: (result: FaultResult) => void;
  /** How long a fault may take for each pod. */
  readonly timeoutPerPodMs?: number;
};

/** @throws UserError when a fault does not heal */
export async function injectFaults(run: FaultRun): Promise<void> {
  const { target, voters, workload, forMs, onFaultResult } = run;
  const endMs = performance.now() + forMs;
  const tookMs = new Map<Fault, number>();
  for (let turn = 0; ; turn++) {
    target.signal.throwIfAborted();
    const fault = faults[turn % faults.length]!;
    const beganMs = performance.now();
    if (workload.isOver || beganMs + (tookMs.get(fault) ?? fault.usuallyMs(voters)) > endMs) return;
    workload.takeLongestGap();
    await endure(fault, run);
    // What the writers have found is told by their report; what came of this fault is not known.
    if (workload.isOver) return;
    const took_ms = Math.round(performance.now() - beganMs);
    tookMs.set(fault, took_ms);
    onFaultResult({ fault: fault.name, took_ms, longest_gap: workload.takeLongestGap() });
  }
}

async function endure(fault: Fault, run: FaultRun): Promise<void> {
  const { target, voters, workload, timeoutPerPodMs = 300_000 } = run;
  const { lookEveryMs } = target;
  const deadline = AbortSignal.timeout(timeoutPerPodMs * voters);
  const signal = AbortSignal.any([target.signal, deadline]);
  let trouble: string | null = 'the request keeps being rejected or timing out';
  try {
    const replaced = await fault.inflict({ ...target, signal });
    while (trouble !== null && !workload.isOver) {
      await sleep(lookEveryMs, undefined, { signal });
      trouble = await troubleNow(target, replaced);
    }
    trouble = 'no writes succeed';
    // What is told after this belongs to the next fault.
    for (const { writes } = workload; !workload.isOver && workload.writes === writes; )
      await sleep(lookEveryMs, undefined, { signal });
  } catch (error) {
    if (!deadline.aborted || target.signal.aborted) throw error;
    throw new UserError(`${fault.name}: timed out after ${(timeoutPerPodMs * voters) / 60_000} minutes: ${trouble}`);
  }
}

/** An API server that is away for a moment is a trouble like others. */
async function troubleNow(target: Target, replaced: readonly Stored<Pod>[]): Promise<string | null> {
  try {
    return await unhealed(target, replaced);
  } catch (error) {
    if (!isTransient(error)) throw error;
    return error.message;
  }
}
