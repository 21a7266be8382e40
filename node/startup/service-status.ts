/** The line that `systemctl status` shows for a member. */
import { listFailedChecks } from '../server/health/effects.ts';
import type { Fault } from '../server/health/policy.ts';

/** @param faults null until the member has opened its data directory */
export function describeService(faults: readonly Fault[] | null): string {
  if (faults === null) return 'Opening the data directory';
  const noLeader = faults.find(({ kind }) => kind === 'NoLeader');
  if (noLeader !== undefined)
    return `Waiting for a leader: ${noLeader.cause ?? 'a majority of the voters must be running and connected'}`;
  const [failed] = listFailedChecks(faults, 'ready');
  return failed === undefined ? 'Ready' : `Not ready: ${failed.message}`;
}
