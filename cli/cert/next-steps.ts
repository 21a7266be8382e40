/** The commands that put the files of `quorate cert` to use. They are those of the manual. */

import { join, resolve } from 'node:path';
import { quoteForShell } from '../terminal/shell-words.ts';
import { bracketed, type Holder, type Member, type User } from './holders.ts';
import { CA_DIRECTORY, connectionFileOf, directoryOf } from './layout.ts';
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
    ...step('Then connect from this machine:', [
      `export QUORATE_CONNECTION=${quoteForShell(resolve(connectionFileOf(root, admin)))}`,
      'quorate status',
    ]),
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

export function stepsAfterUser(root: string, user: User): string[] {
  const { kind, name } = user;
  const role =
    kind === 'admin'
      ? [`quorate user grant-role ${name} root`]
      : [
          `quorate role add ${name}`,
          `quorate role grant-permission ${name} readwrite ${name}/ --prefix`,
          `quorate user grant-role ${name} ${name}`,
        ];
  return [
    ...step('As an administrator, add the user and its role, unless they exist:', [
      `quorate user add ${name} --no-password`,
      ...role,
    ]),
    '',
    `Copy ${directoryOf(root, user)} to the client, and pass its connection.json as --connection or QUORATE_CONNECTION.`,
    'Until you run quorate auth enable, every certificate can read and write all keys.',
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

export function stepsAfterRevocation(root: string, members: readonly Member[]): string[] {
  const lists = `${quoteForShell(join(root, CA_DIRECTORY))}/*.crl`;
  return [
    ...step(
      'A member accepts the certificates until it has the new revocation lists. Copy them to each machine:',
      members.map(({ hosts }) => `scp ${lists} ${remote(hosts[0], '')}`),
    ),
    ...step('On each machine, install them. The member needs no restart:', [
      `${INSTALL} {peer,client}.crl && rm {peer,client}.crl`,
    ]),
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
