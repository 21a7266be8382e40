/** `quorate cert` */
import { join } from 'node:path';
import type { Command } from 'commander';
import { parseOutputPath } from '../arguments/destination.ts';
import { LIFETIME_MS } from '../cert/authority.ts';
import { CertDirectory, FIRST_ADMIN } from '../cert/cert-directory.ts';
import { type Holder, parseMembers, parseUser } from '../cert/holders.ts';
import { CA_DIRECTORY, directoryOf } from '../cert/layout.ts';
import { activeMembers, type Entry, newestEntries, newestEntryOf } from '../cert/ledger.ts';
import {
  stepsAfterInit,
  stepsAfterMembers,
  stepsAfterRenewal,
  stepsAfterRevocation,
  stepsAfterUser,
} from '../cert/next-steps.ts';
import { printJson, printLines, printWarning } from '../terminal/output.ts';
import { renderTable } from '../terminal/table.ts';

type Options = { readonly json?: true };

const DIRECTORY = 'the directory that quorate cert init created';
const MEMBERS = [
  '<NAME=ADDRESS...>',
  'members, separated by commas or spaces. ADDRESS is an IP address or a host name, with an optional client port (default: 2379). Repeat a name to give it further addresses.',
] as const;

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
These commands only read and write DIR, and never contact the cluster. Keep DIR private, and back it up: it has the CA keys.
Certificates are valid for one year, and CAs for ten years.

Examples:
  quorate cert init pki m1=10.0.0.1,m2=10.0.0.2,m3=10.0.0.3
  quorate cert user pki app
  quorate cert member pki m4=10.0.0.4
  quorate cert renew pki
  quorate cert revoke pki app`,
  );
  command
    .command('init')
    .description("Create the CAs of a new cluster, each member's certificates and member.yaml, and an administrator.")
    .argument('<DIR>', 'the directory to create the files in', parseOutputPath)
    .argument(...MEMBERS)
    .action(init);
  command
    .command('member')
    .description('Write the certificates and member.yaml of an added, moved or replaced member.')
    .argument('<DIR>', DIRECTORY)
    .argument(...MEMBERS)
    .action(addMembers);
  command
    .command('user')
    .description("Write an application's certificate and connection file.")
    .argument('<DIR>', DIRECTORY)
    .argument('<NAME>', 'the user that the certificate identifies')
    .option('--admin', 'also allow admin calls, as backups and quorate follow need')
    .action(addUser);
  command
    .command('renew')
    .description('Issue new certificates and keys with the same names and addresses. The old ones stay valid.')
    .argument('<DIR>', DIRECTORY)
    .argument('[NAME]', 'a member or user (default: all that are not revoked)')
    .action(renew);
  command
    .command('list')
    .description('List the CAs, members and users, with the expiry of their newest certificates.')
    .argument('<DIR>', DIRECTORY)
    .action(list);
  command
    .command('revoke')
    .description('Add every certificate that was issued to a name to the revocation lists.')
    .argument('<DIR>', DIRECTORY)
    .argument('<NAME>', 'a member or user')
    .action(revoke);
  for (const subcommand of command.commands) subcommand.option('--json', 'print JSON');
}

async function init(root: string, words: string[], options: Options): Promise<void> {
  const members = parseMembers(words);
  const directory = await CertDirectory.init(root, members, Date.now());
  if (!options.json) printLines([`created the CAs in ${join(root, CA_DIRECTORY)}: keep it private, and back it up`]);
  printIssued(directory, [...members, FIRST_ADMIN], stepsAfterInit(root, members, FIRST_ADMIN), options);
}

function addMembers(root: string, words: string[], options: Options): Promise<void> {
  const members = parseMembers(words);
  return CertDirectory.change(root, Date.now(), async (directory) => {
    await directory.addMembers(members);
    printIssued(directory, members, stepsAfterMembers(root, members), options);
  });
}

function addUser(root: string, name: string, options: Options & { readonly admin?: true }): Promise<void> {
  const user = parseUser(name, options.admin ? 'admin' : 'user');
  return CertDirectory.change(root, Date.now(), async (directory) => {
    await directory.addUser(user);
    printIssued(directory, [user], stepsAfterUser(root, user), options);
  });
}

function renew(root: string, name: string | undefined, options: Options): Promise<void> {
  return CertDirectory.change(root, Date.now(), async (directory) => {
    const holders = await directory.renew(name ?? null);
    printIssued(directory, holders, stepsAfterRenewal(root, holders), options);
  });
}

function revoke(root: string, name: string, { json }: Options): Promise<void> {
  return CertDirectory.change(root, Date.now(), async (directory) => {
    const entries = await directory.revoke(name);
    if (json) return printJson({ name, revoked: entries.map(({ ca, serial }) => ({ ca, serial })) });
    printLines([
      `revoked ${entries.length} ${entries.length === 1 ? 'certificate' : 'certificates'} of ${name}`,
      ...stepsAfterRevocation(root, activeMembers(directory.ledger)),
    ]);
  });
}

async function list(root: string, { json }: Options): Promise<void> {
  const nowMs = Date.now();
  const { authorities, ledger } = await CertDirectory.read(root, nowMs);
  const stateOf = (entry: Pick<Entry, 'expires' | 'revoked'>): string =>
    entry.revoked !== null ? 'revoked' : Date.parse(entry.expires) < nowMs ? 'expired' : 'valid';
  const rows = [
    ...authorities.map(({ name, expires }) => ({
      holder: { name: `${name}-ca`, kind: 'ca' as const },
      expires: expires.toISOString(),
      revoked: null,
    })),
    ...newestEntries(ledger),
  ].map(({ holder, ...entry }) => ({
    name: holder.name,
    kind: holder.kind,
    expires: entry.expires,
    state: stateOf(entry),
    addresses: holder.kind === 'member' ? holder.hosts : [],
  }));
  if (json) return printJson(rows);
  const cells = rows.map((row) => [row.name, row.kind, dayOf(row.expires), row.state, row.addresses.join(',') || null]);
  printLines(renderTable(['NAME', 'KIND', 'EXPIRES', 'STATE', 'ADDRESSES'], cells));
}

function printIssued(
  { root, authorities, ledger }: CertDirectory,
  holders: readonly Holder[],
  nextSteps: readonly string[],
  { json }: Options,
): void {
  for (const { name, expires } of authorities.filter((ca) => ca.expires.getTime() < Date.now() + LIFETIME_MS))
    printWarning(`the ${name} CA and its certificates expire on ${dayOf(expires.toISOString())}: replace the CA`);
  const issued = holders.map((holder) => ({
    name: holder.name,
    kind: holder.kind,
    directory: directoryOf(root, holder),
    expires: newestEntryOf(ledger, holder.name).expires,
  }));
  if (json) printJson(issued);
  else printLines([...issued.map((one) => `wrote ${one.directory}, valid until ${dayOf(one.expires)}`), ...nextSteps]);
}

function dayOf(time: string): string {
  return time.slice(0, 'YYYY-MM-DD'.length);
}
