/** `quorate role` */
import { Argument, type Command } from 'commander';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { describeKeys, grantedKeys, type KeysOptions } from '../granted-keys.ts';
import { printJson, printLines, printOutcome } from '../output.ts';
import { renderTable } from '../table.ts';
import { connectToUsers, permissionsOf } from '../users.ts';

const rights = ['read', 'write', 'readwrite'];

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
Examples:
  quorate role add app
  quorate role grant-permission app readwrite app/ --prefix
  quorate role grant-permission app read greeting
  quorate role get app
  quorate user grant-role me app`,
  );
  addConnectionOptions(
    command.command('add').description('Add a role, without permissions yet.').argument('<ROLE>').action(add),
  );
  addConnectionOptions(
    command
      .command('delete')
      .description('Delete a role, and take it from all users who have it.')
      .argument('<ROLE>')
      .action(remove),
  );
  addConnectionOptions(command.command('get').description('What a role permits.').argument('<ROLE>').action(get));
  addConnectionOptions(command.command('list').description('All roles.').action(list));
  addConnectionOptions(
    withKeys(
      command
        .command('grant-permission')
        .description('Permit to read or write keys. For the same keys, the new right takes the place of the old one.')
        .argument('<ROLE>')
        .addArgument(new Argument('<RIGHT>').choices(rights)),
    ).action(grant),
  );
  addConnectionOptions(
    withKeys(
      command
        .command('revoke-permission')
        .description('Take back what was permitted for just these keys.')
        .argument('<ROLE>'),
    ).action(revoke),
  );
}

function withKeys(command: Command): Command {
  return command
    .argument('<KEY>')
    .argument('[END]', 'all keys from KEY up to this one, which is left out')
    .option('--prefix', 'all keys that start with KEY')
    .option('--from-key', 'all keys from KEY on');
}

async function add(role: string, options: ConnectionOptions): Promise<void> {
  await (await connectToUsers(options)).change('role/add', { name: role });
  printOutcome(options, { role }, `role '${role}' is added`);
}

async function remove(role: string, options: ConnectionOptions): Promise<void> {
  await (await connectToUsers(options)).change('role/delete', { role });
  printOutcome(options, { role }, `role '${role}' is deleted`);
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
  else printLines(roles);
}

async function grant(
  role: string,
  right: string,
  key: string,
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
  key: string,
  end: string | undefined,
  options: ConnectionOptions & KeysOptions,
): Promise<void> {
  const keys = grantedKeys(key, end, options);
  await (await connectToUsers(options)).change('role/revoke', { role, ...keys });
  printOutcome(options, { role, ...keys }, `role '${role}' has no right to ${describeKeys(keys)} of its own`);
}
