/** `quorate role` */
import { Argument, type Command } from 'commander';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { describeKeys, grantedKeys, type KeysOptions, revokedKeys } from '../granted-keys.ts';
import { printJson, printLines, printOutcome } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { renderTable } from '../terminal/table.ts';
import { connectToUsers, permissionsOf } from '../users.ts';

const rights = ['read', 'write', 'readwrite'];

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
A * in a key is not a wildcard: use --prefix or --all.

Examples:
  quorate role add app
  quorate role grant-permission app readwrite app/ --prefix
  quorate role grant-permission app read greeting
  quorate role grant-permission auditor read --all
  quorate role get app
  quorate user grant-role me app`,
  );
  addConnectionOptions(
    command.command('add').description('Add a role without permissions.').argument('<ROLE>').action(add),
  );
  addConnectionOptions(
    command
      .command('delete')
      .description('Delete a role and revoke it from all users.')
      .argument('<ROLE>')
      .action(remove),
  );
  addConnectionOptions(
    command.command('get').description('Show the permissions of a role.').argument('<ROLE>').action(get),
  );
  addConnectionOptions(command.command('list').description('List all roles.').action(list));
  addConnectionOptions(
    withKeys(
      command
        .command('grant-permission')
        .description('Grant read or write access to keys. Replaces an existing permission for the same keys.')
        .argument('<ROLE>')
        .addArgument(new Argument('<ACCESS>').choices(rights)),
    ).action(grant),
  );
  addConnectionOptions(
    withKeys(
      command
        .command('revoke-permission')
        .description('Revoke the permission for exactly these keys.')
        .argument('<ROLE>'),
    ).action(revoke),
  );
}

function withKeys(command: Command): Command {
  return command
    .argument('[KEY]')
    .argument('[END]', 'end of the key range (exclusive)')
    .option('--prefix', 'all keys that start with KEY')
    .option('--from-key', 'all keys greater than or equal to KEY')
    .option('--all', 'all keys');
}

async function add(role: string, options: ConnectionOptions): Promise<void> {
  await (await connectToUsers(options)).change('role/add', { name: role });
  printOutcome(options, { role }, `added role '${role}'`);
}

async function remove(role: string, options: ConnectionOptions): Promise<void> {
  await (await connectToUsers(options)).change('role/delete', { role });
  printOutcome(options, { role }, `deleted role '${role}'`);
}

async function get(role: string, options: ConnectionOptions): Promise<void> {
  const permissions = await permissionsOf(await connectToUsers(options), role);
  if (options.json) return printJson({ role, permissions });
  const rows = permissions.map(({ right, ...keys }) => [right, describeKeys(keys)]);
  printLines(renderTable(['RIGHT', 'KEYS'], rows));
}

async function list(options: ConnectionOptions): Promise<void> {
  const { roles = [] } = await (await connectToUsers(options)).read<{ roles?: string[] }>('role/list', {});
  if (options.json) printJson(roles);
  else printLines(roles.map((role) => printable(role)));
}

async function grant(
  role: string,
  right: string,
  key: string | undefined,
  end: string | undefined,
  options: ConnectionOptions & KeysOptions,
): Promise<void> {
  const keys = grantedKeys(key, end, options);
  const perm = { permType: right.toUpperCase(), ...keys };
  await (await connectToUsers(options)).change('role/grant', { name: role, perm });
  printOutcome(options, { role, right, ...keys }, `role '${role}' may ${right} ${describeKeys(keys)}`);
}

async function revoke(
  role: string,
  key: string | undefined,
  end: string | undefined,
  options: ConnectionOptions & KeysOptions,
): Promise<void> {
  const keys = revokedKeys(key, end, options);
  await (await connectToUsers(options)).change('role/revoke', { role, ...keys });
  printOutcome(options, { role, ...keys }, `revoked the permission of role '${role}' for ${describeKeys(keys)}`);
}
