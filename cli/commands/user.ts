/** `quorate user` */
import type { Command } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { describeKeys } from '../granted-keys.ts';
import { askPassword, readNewPassword } from '../password.ts';
import { printJson, printLines, printOutcome, printWarning } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { renderTable } from '../terminal/table.ts';
import { parseUser, type User } from '../terminal/values.ts';
import { describeUnenforcedRoles } from '../unenforced-roles.ts';
import { connectToUsers, permissionsOf } from '../users.ts';

type PasswordOptions = ConnectionOptions & { newPasswordFile?: string };
type AddOptions = PasswordOptions & { password: boolean };

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
Examples:
  quorate user add me                                       prompts for the password
  quorate user add app --new-password-file app.password
  quorate user add web --no-password                        authenticates only by client certificate
  quorate user grant-role me app                            see quorate role --help
  quorate user get me                                       shows roles and permissions`,
  );
  const passwordFile = [
    '--new-password-file <FILE>',
    'file with the new password; - for standard input (default: prompt)',
  ] as const;
  addConnectionOptions(
    command
      .command('add')
      .description('Add a user without roles.')
      .argument('<NAME[:PASSWORD]>', '', parseUser)
      .option(...passwordFile)
      .option('--no-password', 'create a user that authenticates only with a client certificate of this name')
      .action(add),
  );
  addConnectionOptions(
    command
      .command('delete')
      .description('Delete a user and invalidate its tokens immediately.')
      .argument('<NAME>')
      .action(remove),
  );
  addConnectionOptions(
    command.command('get').description('Show the roles and permissions of a user.').argument('<NAME>').action(get),
  );
  addConnectionOptions(command.command('list').description('List all users.').action(list));
  addConnectionOptions(
    command
      .command('passwd')
      .description("Change a user's password and invalidate its tokens.")
      .argument('<NAME[:PASSWORD]>', '', parseUser)
      .option(...passwordFile)
      .action(changePassword),
  );
  addConnectionOptions(
    command
      .command('grant-role')
      .description('Grant a role to a user.')
      .argument('<NAME>')
      .argument('<ROLE>')
      .action(grantRole),
  );
  addConnectionOptions(
    command
      .command('revoke-role')
      .description('Revoke a role from a user.')
      .argument('<NAME>')
      .argument('<ROLE>')
      .action(revokeRole),
  );
}

async function add(user: User, options: AddOptions): Promise<void> {
  const { name } = user;
  const secret = options.password ? { password: await newPassword(user, options) } : { options: { no_password: true } };
  await (await connectToUsers(options)).change('user/add', { name, ...secret });
  printOutcome(options, { user: name }, `added user '${name}'`);
}

async function remove(name: string, options: ConnectionOptions): Promise<void> {
  await (await connectToUsers(options)).change('user/delete', { name });
  printOutcome(options, { user: name }, `deleted user '${name}'`);
}

async function get(name: string, options: ConnectionOptions): Promise<void> {
  const users = await connectToUsers(options);
  const { roles: names = [] } = await users.read<{ roles?: string[] }>('user/get', { name });
  const roles = await Promise.all(names.map(async (role) => ({ role, permissions: await permissionsOf(users, role) })));
  if (options.json) return printJson({ user: name, roles });
  const rows = roles.flatMap(({ role, permissions }) =>
    permissions.length === 0
      ? [[role, null, null]]
      : permissions.map(({ right, ...keys }) => [role, right, describeKeys(keys)]),
  );
  printLines(renderTable(['ROLE', 'RIGHT', 'KEYS'], rows));
}

async function list(options: ConnectionOptions): Promise<void> {
  const { users = [] } = await (await connectToUsers(options)).read<{ users?: string[] }>('user/list', {});
  if (options.json) printJson(users);
  else printLines(users.map((name) => printable(name)));
}

async function changePassword(user: User, options: PasswordOptions): Promise<void> {
  const { name } = user;
  const password = await newPassword(user, options);
  await (await connectToUsers(options)).change('user/changepw', { name, password });
  printOutcome(options, { user: name }, `changed the password of user '${name}'`);
}

async function grantRole(name: string, role: string, options: ConnectionOptions): Promise<void> {
  const users = await connectToUsers(options);
  // Ask first, so that the command cannot fail after it has made the grant.
  const { enabled = false } = await users.read<{ enabled?: boolean }>('status', {});
  await users.change('user/grant', { user: name, role });
  printOutcome(options, { user: name, role }, `granted role '${role}' to user '${name}'`);
  if (!enabled) printWarning(describeUnenforcedRoles(options));
}

async function revokeRole(name: string, role: string, options: ConnectionOptions): Promise<void> {
  await (await connectToUsers(options)).change('user/revoke', { name, role });
  printOutcome(options, { user: name, role }, `revoked role '${role}' from user '${name}'`);
}

async function newPassword({ name, password }: User, { newPasswordFile }: PasswordOptions): Promise<string> {
  if (password !== null) return password;
  if (newPasswordFile !== undefined) return readNewPassword(newPasswordFile, printWarning);
  const otherwise = 'use --new-password-file';
  const typed = await askPassword(`new password for ${name}`, otherwise);
  if ((await askPassword('repeat the password', otherwise)) !== typed)
    throw new UserError('the passwords do not match');
  return typed;
}
