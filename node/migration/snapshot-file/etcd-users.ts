/** Codec for users and roles in etcd's `auth`, `authUsers` and `authRoles` buckets. */
import { createHmac } from 'node:crypto';
import {
  type PermissionMessage,
  permissionMessage,
  permissionTypes,
  permittedKeys,
} from '../../etcd/proto/permission.ts';
import { MalformedMessage } from '../../etcd/proto/reader.ts';
import { type ReflectedCodec, reflected } from '../../etcd/proto/reflected.ts';
import { ProtoWriter } from '../../etcd/proto/writer.ts';
import { hashForEtcd, tokenKeyFrom } from '../../store/cluster/index.ts';
import { type AuthState, byName, type Role, type User } from '../../store/commands/index.ts';
import type { Entry } from './bolt-pages.ts';
import { decodeNumber, encodeNumber } from './etcd-number.ts';
import type { EtcdSnapshot } from './etcd-snapshot.ts';

type EtcdUser = {
  readonly name: Buffer;
  readonly password: Buffer;
  readonly roles: readonly string[];
  readonly options: { readonly no_password: boolean } | null;
};
type EtcdRole = { readonly name: Buffer; readonly keyPermission: readonly PermissionMessage[] };

const userCodec = reflected<EtcdUser>('authpb.User');
const roleCodec = reflected<EtcdRole>('authpb.Role');

export async function readUsers({ buckets, sha256 }: EtcdSnapshot): Promise<AuthState> {
  const settings = await entriesOf(buckets.bucket('auth'));
  const settingOf = (name: string): Buffer | undefined => settings.find(({ key }) => key.toString() === name)?.value;
  const storedRevision = settingOf('authRevision');
  const revision = storedRevision === undefined ? 1 : decodeNumber(storedRevision);
  const users = (await entriesOf(buckets.bucket('authUsers'))).map(({ value }) => userOf(value, revision));
  const roles = (await entriesOf(buckets.bucket('authRoles'))).map(({ value }) => roleOf(value));
  return {
    isEnabled: settingOf('authEnabled')?.[0] === 1,
    revision,
    // All initial members must compute the same key. They replace it before use (server/auth/rekeying-tokens.ts).
    tokenKey: tokenKeyFrom(createHmac('sha256', sha256).update('signs tokens').digest()),
    users: users.sort(byName),
    roles: roles.sort(byName),
  };
}

function userOf(message: Buffer, changedAt: number): User {
  const { name, password, roles } = decodeRecord(userCodec, 'user', message);
  const passwordHash = password.length === 0 ? null : password.toString();
  return { name: name.toString(), passwordHash, roles: [...roles].sort(), changedAt };
}

function roleOf(message: Buffer): Role {
  const { name, keyPermission } = decodeRecord(roleCodec, 'role', message);
  const permissions = keyPermission.map((one) => ({ right: permissionTypes[one.permType]!, ...permittedKeys(one) }));
  return { name: name.toString(), permissions };
}

/** protobufjs throws plain errors. @throws MalformedMessage */
function decodeRecord<T>(codec: ReflectedCodec<T>, kind: 'user' | 'role', message: Buffer): T {
  try {
    return codec.decode(message);
  } catch {
    throw new MalformedMessage(`the record of a ${kind} cannot be decoded`);
  }
}

/** The entries of the `auth` bucket. */
export function settingEntries({ isEnabled, revision }: AuthState): Entry[] {
  return [
    { key: Buffer.from('authEnabled'), value: Buffer.from([isEnabled ? 1 : 0]) },
    { key: Buffer.from('authRevision'), value: encodeNumber(revision) },
  ];
}

export function userEntries({ users }: AuthState): Entry[] {
  return entriesByName(users, userCodec, ({ name, passwordHash, roles }) => ({
    name: Buffer.from(name),
    password: Buffer.from(passwordHash === null ? '' : hashForEtcd(passwordHash)),
    roles,
    options: { no_password: passwordHash === null },
  }));
}

export function roleEntries({ roles }: AuthState): Entry[] {
  return entriesByName(roles, roleCodec, ({ name, permissions }) => ({
    name: Buffer.from(name),
    // etcd finds permissions by binary search.
    keyPermission: permissions
      .map(permissionMessage)
      .sort((a, b) => Buffer.compare(a.key, b.key) || Buffer.compare(a.range_end, b.range_end)),
  }));
}

function entriesByName<T extends { readonly name: string }, M extends object>(
  all: readonly T[],
  codec: ReflectedCodec<M>,
  toMessage: (one: T) => M,
): Entry[] {
  const writer = new ProtoWriter();
  return all
    .map((one) => {
      codec.encode(writer, toMessage(one));
      return { key: Buffer.from(one.name), value: writer.finish() };
    })
    .sort((a, b) => Buffer.compare(a.key, b.key));
}

export async function entriesOf(pages: AsyncIterable<readonly Entry[]>): Promise<Entry[]> {
  const entries: Entry[] = [];
  for await (const page of pages) entries.push(...page);
  return entries;
}
