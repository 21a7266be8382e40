/** `quorate auth` */
import type { Command } from 'commander';
import { QuorateError } from '../../client/errors.ts';
import type { AuthApi } from '../../client/gateway/auth-api.ts';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { enableAuthentication, enableForCertificate } from '../enable-authentication.ts';
import { printOutcome, printWarning } from '../terminal/output.ts';
import { connectToUsers } from '../users.ts';

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
Examples:
  quorate auth enable --grant-root                with an administrator's certificate
  quorate user add root && quorate auth enable    with a password
  quorate auth status
  quorate auth disable --user root`,
  );
  addConnectionOptions(
    command
      .command('enable')
      .description('Enable authentication. Requires a user named root, and grants it the root role if needed.')
      .option(
        '--grant-root',
        'first give the root role to the user of the client certificate, and add that user and root if needed',
      )
      .action(enable),
  );
  addConnectionOptions(
    command.command('disable').description('Disable authentication. Users and roles are kept.').action(disable),
  );
  addConnectionOptions(command.command('status').description('Show whether authentication is enabled.').action(status));
}

async function enable(options: ConnectionOptions & { readonly grantRoot?: true }): Promise<void> {
  const users = await connectToUsers(options);
  // Ask first, because the caller may have no access afterward.
  const plainPeers = await listPlainPeerUrls(users);
  if (options.grantRoot) {
    const user = await enableForCertificate(users, options);
    printOutcome(options, { enabled: true, user }, `authentication is enabled, and user '${user}' has the root role`);
  } else {
    await enableAuthentication(users);
    printOutcome(options, { enabled: true }, 'authentication is enabled: pass --user, or set QUORATE_USER');
  }
  if (plainPeers.length === 0) return;
  printWarning(
    `authentication does not protect the peer port, which has no TLS (${plainPeers.join(', ')}): ` +
      'anyone who can reach it can read and change all data. Enable peer TLS: see quorate cert --help',
  );
}

async function listPlainPeerUrls(users: AuthApi): Promise<string[]> {
  try {
    return (await users.peerUrls()).filter((url) => url.startsWith('http:'));
  } catch (error) {
    // An administrator may enable authentication without being allowed to list the members, as with `--require-auth`.
    if (error instanceof QuorateError && error.code === 'unauthenticated') return [];
    throw error;
  }
}

async function disable(options: ConnectionOptions): Promise<void> {
  await (await connectToUsers(options)).change('disable', {});
  printOutcome(options, { enabled: false }, 'authentication is disabled');
}

async function status(options: ConnectionOptions): Promise<void> {
  const users = await connectToUsers(options);
  const { enabled = false, authRevision = '0' } = await users.read<{ enabled?: boolean; authRevision?: string }>(
    'status',
    {},
  );
  const line = enabled ? 'enabled: every request requires a user' : 'disabled: requests need no user';
  printOutcome(options, { enabled, revision: Number(authRevision) }, line);
}
