/**
 * Injects the faults of `kubectl quorate drill` one at a time, and waits for recovery after each. The sequence repeats
 * until the time is up or a problem is found. Meanwhile, the writers (test clients in a Job) write to the cluster.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Gap } from '../../cli/drill/report/gaps.ts';
import type { Pod } from '../../operator/kube/kinds.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { isTransient } from '../access/transient-errors.ts';
import { type Fault, faults, type Target, unhealed } from './faults.ts';
import type { WorkloadProgress } from './workload-progress.ts';

export type FaultResult = {
  readonly fault: string;
  /** The time from injecting the fault until the cluster recovered. */
  readonly took_ms: number;
  /** The longest pause in writes; null if no pause was long enough to report. */
  readonly longest_gap: Gap | null;
};

export type FaultRun = {
  readonly target: Target;
  readonly voters: number;
  readonly workload: WorkloadProgress;
  /** How long the writers run. */
  readonly forMs: number;
  readonly onFaultResult: (result: FaultResult) => void;
  /** The time allowed for recovery from a fault, per voter. */
  readonly timeoutPerPodMs?: number;
};

/** @throws UserError if the cluster does not recover from a fault */
export async function injectFaults(run: FaultRun): Promise<void> {
  const { target, voters, workload, forMs, onFaultResult } = run;
  const endMs = performance.now() + forMs;
  const tookMs = new Map<Fault, number>();
  for (let round = 0; ; round++) {
    target.signal.throwIfAborted();
    const fault = faults[round % faults.length]!;
    const beganMs = performance.now();
    if (workload.isOver || beganMs + (tookMs.get(fault) ?? fault.usuallyMs(voters)) > endMs) return;
    workload.takeLongestGap();
    await endure(fault, run);
    // The writers finished during this fault, so its outcome is unknown and is not reported. If they stopped because of
    // a problem, their own report shows it.
    if (workload.isOver) return;
    const took_ms = Math.round(performance.now() - beganMs);
    tookMs.set(fault, took_ms);
    onFaultResult({ fault: fault.name, took_ms, longest_gap: workload.takeLongestGap() });
  }
}

async function endure(fault: Fault, run: FaultRun): Promise<void> {
  const { target, voters, workload, timeoutPerPodMs = 300_000 } = run;
  const { pollIntervalMs } = target;
  const deadline = AbortSignal.timeout(timeoutPerPodMs * voters);
  const signal = AbortSignal.any([target.signal, deadline]);
  let problem: string | null = 'the request keeps being rejected or timing out';
  try {
    const replaced = await fault.inflict({ ...target, signal });
    while (problem !== null && !workload.isOver) {
      await sleep(pollIntervalMs, undefined, { signal });
      problem = await currentProblem(target, replaced);
    }
    problem = 'no writes succeed';
    // Wait for the next successful write. Gaps (pauses in writes) that are reported after that write belong to the next
    // fault.
    for (const { writes } = workload; !workload.isOver && workload.writes === writes;)
      await sleep(pollIntervalMs, undefined, { signal });
  } catch (error) {
    if (!deadline.aborted || target.signal.aborted) throw error;
    throw new UserError(`${fault.name}: timed out after ${(timeoutPerPodMs * voters) / 60_000} minutes: ${problem}`);
  }
}

/** Describes what has not recovered yet, or returns null. A transient API server error counts as not recovered. */
async function currentProblem(target: Target, replaced: readonly Stored<Pod>[]): Promise<string | null> {
  try {
    return await unhealed(target, replaced);
  } catch (error) {
    if (!isTransient(error)) throw error;
    return error.message;
  }
}
