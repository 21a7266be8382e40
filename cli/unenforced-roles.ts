/** The warning about roles that limit nobody. */
import type { ApiStatus } from '../client/api/status.ts';
import type { ConnectionOptions } from './connection.ts';

/** A standby is exempt, because only its source can enable authentication. */
export function hasUnenforcedRoles(statuses: readonly ApiStatus[]): boolean {
  const isExempt = statuses.some(({ auth_enabled, following }) => auth_enabled || following !== undefined);
  return !isExempt && statuses.some(({ has_users }) => has_users);
}

export function describeUnenforcedRoles({ cert }: ConnectionOptions): string {
  const command = cert === undefined ? 'quorate auth enable' : 'quorate auth enable --grant-root';
  return `roles have no effect while authentication is disabled: run ${command}`;
}
