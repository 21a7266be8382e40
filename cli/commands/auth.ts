/** `quorate auth` */
import type { Command } from 'commander';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { printOutcome } from '../output.ts';
import { UserError } from '../user-error.ts';
import { connectToUsers } from '../users.ts';

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
Examples:
  quorate user add root                           the administrator, first of all
  quorate auth enable                             from now on every call needs a user
  quorate auth status
  quorate auth disable --user root`,
  );
  addConnectionOptions(
    command
      .command('enable')
      .description('Let in only users, of whom one is root. Gives root the role root, where it has not got it.')
      .action(enable),
  );
  addConnectionOptions(
    command.command('disable').description('Let in everybody. Users and roles stay.').action(disable),
  );
  addConnectionOptions(command.command('status').description('Whether users are needed.').action(status));
}

async function enable(options: ConnectionOptions): Promise<void> {
  const users = await connectToUsers(options);
  try {
    await users.change('enable', {});
  } catch (error) {
    const { message } = error as Error;
    if (message.includes('root user does not exist'))
      throw new UserError(`${message}: add it with: quorate user add root`);
    if (!message.includes('root user does not have root role')) throw error;
    await users.change('user/grant', { user: 'root', role: 'root' });
    await users.change('enable', {});
  }
  printOutcome(options, { enabled: true }, 'every call needs a user: give --user, or set QUORATE_USER');
}

async function disable(options: ConnectionOptions): Promise<void> {
  await (await connectToUsers(options)).change('disable', {});
  printOutcome(options, { enabled: false }, 'everybody may do everything');
}

async function status(options: ConnectionOptions): Promise<void> {
  const users = await connectToUsers(options);
  const { enabled = false, authRevision = '0' } = await users.read<{ enabled?: boolean; authRevision?: string }>(
    'status',
    {},
  );
  const line = enabled ? 'enabled: every call needs a user' : 'disabled: everybody may do everything';
  printOutcome(options, { enabled, revision: Number(authRevision) }, line);
}
