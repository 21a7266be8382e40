/** `quorate cert` */
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { Argument, type Command } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import { parseOutputPath } from '../arguments/destination.ts';
import { LIFETIME_MS } from '../cert/authority.ts';
import { CertDirectory, FIRST_ADMIN } from '../cert/cert-directory.ts';
import { type Holder, hostWarnings, parseMembers, parseUser } from '../cert/holders.ts';
import { CA_DIRECTORY, directoryOf, EXTERNAL_DIRECTORY } from '../cert/layout.ts';
import { activeHolders, activeMembers, holdersOf, newestEntries, newestEntryOf } from '../cert/ledger.ts';
import { issuerOf, type Lineage, newestOf, STAGES, type Stage, stageOf, trustsExternalCa } from '../cert/lineage.ts';
import {
  stepsAfterInit,
  stepsAfterMembers,
  stepsAfterRenewal,
  stepsAfterRevocation,
  stepsAfterStage,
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
  quorate cert revoke pki app
  quorate cert replace-ca pki trust`,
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
    .option(
      '--admin',
      'also allow admin calls, as backups and quorate follow need (default: only if the name had that before)',
    )
    .option('--no-admin', "issue an application's certificate to a former administrator")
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
  command
    .command('replace-ca')
    .description('Replace both CAs in three stages, without downtime. Distribute the files after each stage.')
    .argument('<DIR>', DIRECTORY)
    .addArgument(
      new Argument(
        '<STAGE>',
        'trust adds new CAs, issue renews all certificates from them, and finish removes the old CAs',
      ).choices(STAGES),
    )
    .option(
      '--external <DIR>',
      'with trust: create no CAs, and replace those of another tool. DIR has peer-ca.crt, client-ca.crt, and any peer.crl and client.crl.',
    )
    .action(replaceCas);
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

function addUser(root: string, name: string, options: Options & { readonly admin?: boolean }): Promise<void> {
  return CertDirectory.change(root, Date.now(), async (directory) => {
    const earlier = holdersOf(directory.ledger, name).map(({ kind }) => kind);
    const user = parseUser(name, (options.admin ?? earlier.at(-1) === 'admin') ? 'admin' : 'user');
    await directory.addUser(user);
    printIssued(directory, [user], stepsAfterUser(root, user, earlier), options);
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
    const { lineages, ledger } = directory;
    if (lineages.some(trustsExternalCa))
      printWarning(
        `members still accept an external CA's certificates for ${name}: revoke them with that CA, copy its lists to ${join(root, EXTERNAL_DIRECTORY)}, and repeat the command`,
      );
    if (json) return printJson({ name, revoked: entries.map(({ ca, serial }) => ({ ca, serial })) });
    printLines([
      `revoked ${entries.length} ${entries.length === 1 ? 'certificate' : 'certificates'} of ${name}`,
      ...stepsAfterRevocation(root, newestEntryOf(entries, name).holder, activeMembers(ledger), stageOf(lineages[0]!)),
    ]);
  });
}

function replaceCas(root: string, stage: Stage, options: Options & { readonly external?: string }): Promise<void> {
  const { external } = options;
  if (external !== undefined && stage !== 'trust') throw new UserError('--external applies only to the stage trust', 2);
  return CertDirectory.change(root, Date.now(), async (directory) => {
    if (external === undefined) await directory.replaceCas(stage);
    else {
      for (const name of await directory.replaceExternalCas(external))
        printWarning(
          `${external} has no ${name}.crl: if that CA has revoked certificates, add its list and repeat the command`,
        );
    }
    const holders = activeHolders(directory.ledger);
    const steps = stepsAfterStage(root, stage, holders);
    if (stage === 'issue') printIssued(directory, holders, steps, options);
    else if (options.json) printJson({ stage });
    else printLines([`wrote the CA files in ${join(root, CA_DIRECTORY)}`, ...steps]);
  });
}

async function list(root: string, { json }: Options): Promise<void> {
  const nowMs = Date.now();
  const { lineages, ledger } = await CertDirectory.read(root, nowMs);
  const rows = [
    ...lineages.flatMap(caRows),
    ...newestEntries(ledger).map(({ holder, expires, revoked }) => ({
      name: holder.name,
      kind: holder.kind,
      expires,
      state: revoked === null ? 'valid' : 'revoked',
      addresses: holder.kind === 'member' ? holder.hosts : [],
    })),
  ].map((row) => (row.state !== 'revoked' && Date.parse(row.expires) < nowMs ? { ...row, state: 'expired' } : row));
  if (json) return printJson(rows);
  const cells = rows.map((row) => [row.name, row.kind, dayOf(row.expires), row.state, row.addresses.join(',') || null]);
  printLines(renderTable(['NAME', 'KIND', 'EXPIRES', 'STATE', 'ADDRESSES'], cells));
}

function caRows(lineage: Lineage) {
  return lineage.trusted.map((pem) => ({
    name: `${lineage.name}-ca`,
    kind: 'ca',
    expires: new X509Certificate(pem).validToDate.toISOString(),
    state: stageOf(lineage) === 'finish' ? 'valid' : pem === newestOf(lineage) ? 'new' : 'old',
    addresses: [],
  }));
}

function printIssued(
  { root, lineages, ledger }: CertDirectory,
  holders: readonly Holder[],
  nextSteps: readonly string[],
  { json }: Options,
): void {
  for (const { name, expires } of lineages
    .map(issuerOf)
    .filter((ca) => ca.expires.getTime() < Date.now() + LIFETIME_MS))
    printWarning(
      `the ${name} CA and its certificates expire on ${dayOf(expires.toISOString())}: see quorate cert replace-ca --help`,
    );
  for (const warning of hostWarnings(holders.filter((holder) => holder.kind === 'member'))) printWarning(warning);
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
