/** Enables authentication with the root password from the environment, before the member opens its client port. */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { ConfigError } from '../../platform/process/configuration.ts';
import type { Log } from '../../platform/runtime/log.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import type { Config } from '../config/config.ts';
import { hashPassword } from '../etcd/services/auth/password.ts';
import type { LocalMember } from '../server/member.ts';
import { ANONYMOUS, randomTokenKey } from '../store/cluster/index.ts';
import { type AuthChange, ROOT } from '../store/commands/index.ts';

const RETRY_MS = 100;

/** Resolves once the member cannot serve an anonymous client, or the signal is aborted. @throws ConfigError */
export async function enableAuth(
  member: LocalMember,
  password: string,
  bootstrapPort: 'Peer' | 'Client',
  { config, log, signal }: { readonly config: Config; readonly log: Log; readonly signal: AbortSignal },
): Promise<void> {
  if (isClosed(member)) return;
  if (bootstrapPort === 'Client' && member.replica === null) {
    throw refusal('"quorate node" has no cluster yet. Run "quorate etcd" instead');
  }
  log('info', 'enabling_auth', {
    why: 'a root password is set, so the client port opens once a quorum has applied it',
  });
  const passwordHash = await hashPassword(password, config.bcryptCost);
  // All members do this at once. The store rejects duplicates, and every change after the first `Enable`.
  const changes: readonly AuthChange[] = [
    { kind: 'AddUser', name: ROOT, passwordHash },
    { kind: 'ChangePassword', name: ROOT, passwordHash },
    { kind: 'AddRole', name: ROOT },
    { kind: 'GrantRole', name: ROOT, role: ROOT },
    { kind: 'Enable', tokenKey: randomTokenKey(randomBytes) },
  ];
  const options = { timeoutMs: config.requestTimeoutMs, proposer: ANONYMOUS };
  while (!signal.aborted && !isClosed(member)) {
    try {
      for (const change of changes) {
        const result = await member.propose({ kind: 'ChangeAuth', change }, options);
        if (result.kind === 'Failed' && (result.code === 'follower' || result.code === 'replaced')) {
          throw refusal('this cluster is read-only. Enable authentication on the primary cluster');
        }
      }
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
    }
    await sleep(RETRY_MS);
  }
}

/** A damaged member serves no data, and needs its port to report the damage. */
function isClosed(member: LocalMember): boolean {
  return member.auth().isEnabled || (member.phase.state === 'Parked' && member.phase.reason === 'Damaged');
}

function refusal(cause: string): ConfigError {
  return new ConfigError([
    `cannot apply ETCD_ROOT_PASSWORD or ETCD_ROOT_PASSWORD_FILE: ${cause}, or unset the variable`,
  ]);
}
