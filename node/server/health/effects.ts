/** Looks up what a member's current faults do (policy.ts). */
import type { ApiReadiness } from '../../../client/api/status.ts';
import type { Move } from '../../http2/move-policy.ts';
import {
  CHECKS,
  type CheckName,
  FAULT_KINDS,
  FAULT_POLICIES,
  type Fault,
  type Mode,
  type Probe,
  type Traffic,
} from './policy.ts';

export type FailedCheck = { readonly name: CheckName; readonly ok: false; readonly message: string };

/** A running member lists these checks even if they pass. A parked member has none of them. */
const RUNNING_CHECKS: readonly CheckName[] = ['caught_up', 'member', 'leader', 'same_keys', 'storage'];

export function listFailedChecks(
  faults: readonly Fault[],
  probe: Probe,
  excludedAlarms: readonly string[] = [],
): FailedCheck[] {
  const failing = faults.filter(({ kind }) => {
    const { fails, alarm } = FAULT_POLICIES[kind];
    return fails.includes(probe) && (alarm === undefined || !excludedAlarms.includes(alarm));
  });
  return listApplicableChecks(faults).flatMap((name) => {
    const fault = failing.find(({ kind }) => FAULT_POLICIES[kind].check === name);
    return fault === undefined ? [] : [{ name, ok: false, message: fault.message }];
  });
}

export function passesProbe(faults: readonly Fault[], probe: Probe): boolean {
  return listFailedChecks(faults, probe).length === 0;
}

export function buildReadiness(faults: readonly Fault[], probe: Probe): ApiReadiness {
  const failed = listFailedChecks(faults, probe);
  const checks = listApplicableChecks(faults).flatMap<ApiReadiness['checks'][number]>(
    (name) => failed.find((check) => check.name === name) ?? (RUNNING_CHECKS.includes(name) ? { name, ok: true } : []),
  );
  return { ready: failed.length === 0, checks };
}

/** The fault for which the member refuses this traffic. */
export function findRefusal(faults: readonly Fault[], traffic: Traffic): Fault | null {
  for (const fault of inTableOrder(faults)) if (FAULT_POLICIES[fault.kind].refuses.includes(traffic)) return fault;
  return null;
}

export function findMove(faults: readonly Fault[], mode: Mode): Move | null {
  for (const { kind } of inTableOrder(faults)) {
    const { move } = FAULT_POLICIES[kind];
    if (move?.modes.includes(mode)) return { cause: kind, policy: move };
  }
  return null;
}

export function acceptsHandover(faults: readonly Fault[]): boolean {
  return faults.every(({ kind }) => FAULT_POLICIES[kind].acceptsHandover);
}

function listApplicableChecks(faults: readonly Fault[]): readonly CheckName[] {
  const isParked = faults.some(({ kind }) => kind === 'Parked');
  return isParked ? CHECKS.filter((name) => !RUNNING_CHECKS.includes(name)) : CHECKS;
}

function inTableOrder(faults: readonly Fault[]): readonly Fault[] {
  // Every request asks, and a healthy member has nothing to sort.
  if (faults.length < 2) return faults;
  return faults.toSorted((a, b) => FAULT_KINDS.indexOf(a.kind) - FAULT_KINDS.indexOf(b.kind));
}
