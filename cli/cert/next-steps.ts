/** The commands that put the files of `quorate cert` to use. They are those of the manual. */

import { join, resolve } from 'node:path';
import { quoteForShell } from '../terminal/shell-words.ts';
import { bracketed, type Holder, type Member, type User } from './holders.ts';
import { CA_DIRECTORY, connectionFileOf, directoryOf } from './layout.ts';
import type { Stage } from './lineage.ts';
import { INSTALL_DIRECTORY } from './member-config.ts';

const COPY = 'quorate-member';
const INSTALL = `sudo install -D -m 640 -g quorate -t ${INSTALL_DIRECTORY}`;

export function stepsAfterInit(root: string, members: readonly Member[], admin: User): string[] {
  return [
    ...copyMembers(root, members),
    ...step('On each machine, install the files and start the member:', [
      `${INSTALL} ${COPY}/* && rm -r ${COPY}`,
      'sudo systemctl enable --now --no-block quorate',
    ]),
    ...step('Then connect from this machine, and enable authentication. Until then, the members refuse keys:', [
      `export QUORATE_CONNECTION=${quoteForShell(resolve(connectionFileOf(root, admin)))}`,
      'quorate auth enable --grant-root --timeout 1m',
    ]),
    '',
    'A standby, or the target of a live migration, copies the users of its source, so skip the last command.',
    'To run on certificates alone, each with full access, first remove require-auth from each member.yaml.',
  ];
}

export function stepsAfterMembers(root: string, members: readonly Member[]): string[] {
  return [
    ...copyMembers(root, members),
    ...step('On each machine, install the files:', [`${INSTALL} ${COPY}/* && rm -r ${COPY}`]),
    '',
    'Start a new member with an empty data directory, and add it with quorate member add.',
    `The connection files in ${join(root, 'users')} have the new endpoints. Copy them to their clients.`,
  ];
}

/** @param earlier the kinds of the name's revoked certificates, oldest first. The cluster still has their user and roles. */
export function stepsAfterUser(root: string, user: User, earlier: readonly Holder['kind'][]): string[] {
  return [
    ...step('As an administrator, set up the user, unless you already have:', accessCommands(user, earlier)),
    '',
    `Copy ${directoryOf(root, user)} to the client, and pass its connection.json as --connection or QUORATE_CONNECTION.`,
  ];
}

function accessCommands({ kind, name }: User, earlier: readonly Holder['kind'][]): string[] {
  // Enabling authentication has added root.
  if (name === 'root' || earlier.at(-1) === kind) return [];
  const user = earlier.length === 0 ? [`quorate user add ${name} --no-password`] : [];
  if (kind === 'admin') return [...user, `quorate user grant-role ${name} root`];
  const role = [
    `quorate role add ${name}`,
    `quorate role grant-permission ${name} readwrite ${name}/ --prefix`,
    `quorate user grant-role ${name} ${name}`,
  ];
  return [
    ...user,
    ...(earlier.at(-1) === 'admin' ? [`quorate user revoke-role ${name} root`] : []),
    ...(earlier.includes('user') ? [] : role),
  ];
}

export function stepsAfterRenewal(root: string, holders: readonly Holder[]): string[] {
  const members = holders.filter((holder) => holder.kind === 'member');
  const users = holders.filter((holder) => holder.kind !== 'member');
  return [
    ...copyMembers(root, members),
    ...step(
      'On each machine, install the certificates. The member needs no restart:',
      members.length === 0 ? [] : [`${INSTALL} ${COPY}/{peer,client}.{crt,key} && rm -r ${COPY}`],
    ),
    ...step(
      'Copy client.crt and client.key from these directories to their clients:',
      users.map((user) => directoryOf(root, user)),
    ),
  ];
}

/** @param members the remaining ones */
export function stepsAfterRevocation(root: string, revoked: Holder, members: readonly Member[], last: Stage): string[] {
  // After `issue`, the revoked member also has certificates from the new CAs.
  const remedy = last === 'issue' ? 'finish this replacement of the CAs, and start another' : 'also replace the CAs';
  return [
    ...copyFromCa(root, '.crl', members, 'A member accepts the certificates until it has the new revocation lists.'),
    ...step(
      `Clients read no lists, so they still accept ${revoked.name}. If its keys may have leaked, ${remedy}:`,
      revoked.kind === 'member' ? [replaceCa(root, 'trust')] : [],
    ),
  ];
}

/** No stage installs revocation lists: those on the members already cover every revoked certificate. */
export function stepsAfterStage(root: string, stage: Stage, holders: readonly Holder[]): string[] {
  const copyCas = (why: string): string[] => [
    ...copyFromCa(
      root,
      '-ca.crt',
      holders.filter((holder) => holder.kind === 'member'),
      why,
    ),
    '',
    `Replace the client-ca.crt of every client with ${join(root, CA_DIRECTORY, 'client-ca.crt')}.`,
  ];
  const proceed = (next: Stage): string[] =>
    step('Only when every member and client has these files, continue:', [replaceCa(root, next)]);
  switch (stage) {
    case 'trust':
      return [...copyCas('The CA files now have the old and the new CAs.'), ...proceed('issue')];
    case 'issue':
      return [...stepsAfterRenewal(root, holders), ...proceed('finish')];
    case 'finish':
      return [
        ...copyCas('The CA files now have only the new CAs.'),
        'Open connections continue, so after a leak, also restart the members in turn.',
      ];
  }
}

function replaceCa(root: string, stage: Stage): string {
  return `quorate cert replace-ca ${quoteForShell(root)} ${stage}`;
}

function copyFromCa(root: string, suffix: string, members: readonly Member[], why: string): string[] {
  const files = `{peer,client}${suffix}`;
  return [
    ...step(
      `${why} Copy them to each machine:`,
      members.map(({ hosts }) => `scp ${quoteForShell(join(root, CA_DIRECTORY))}/*${suffix} ${remote(hosts[0], '')}`),
    ),
    ...step('On each machine, install them. The member needs no restart:', [`${INSTALL} ${files} && rm ${files}`]),
  ];
}

function copyMembers(root: string, members: readonly Member[]): string[] {
  return step(
    "Copy each member's directory to its machine:",
    members.map((member) => `scp -r ${quoteForShell(directoryOf(root, member))} ${remote(member.hosts[0], COPY)}`),
  );
}

function step(purpose: string, commands: readonly string[]): string[] {
  return commands.length === 0 ? [] : ['', purpose, ...commands.map((command) => `  ${command}`)];
}

function remote(host: string, path: string): string {
  return quoteForShell(`${bracketed(host)}:${path}`);
}
