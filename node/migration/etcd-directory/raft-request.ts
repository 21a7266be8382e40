/** Decodes the request in a WAL entry, an `etcdserverpb.InternalRaftRequest`, into a command for the store. */
import { randomBytes } from 'node:crypto';
import {
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeTxnRequest,
  type PutRequest,
  type TxnRequest,
} from '../../etcd/proto/kv-requests.ts';
import { permissionTypes, permittedKeys } from '../../etcd/proto/permission.ts';
import { toCompact, toDeleteRange, toPut, toTxn } from '../../etcd/services/kv-commands.ts';
import { MAX_LEASE_TTL_SECONDS } from '../../store/apply/index.ts';
import { randomTokenKey } from '../../store/cluster/index.ts';
import type { AuthChange } from '../../store/commands/index.ts';
import { MAX_TXN_OPERATIONS } from '../../store/commands/txn-size.ts';
import type { CommandOf } from '../../store/types.ts';
import type { Alarm } from './backend.ts';
import { NotReplayable } from './import-refused.ts';
import { ProtoFields } from './proto-fields.ts';

export type Write = CommandOf<'Put' | 'DeleteRange' | 'Txn' | 'Compact' | 'LeaseGrant' | 'LeaseRevoke'>;

/** The user who made a request, and the auth revision of the user's token. */
export type Caller = { readonly user: string; readonly authRevision: number };

export type RaftRequest =
  | Write
  | CommandOf<'ChangeAuth'>
  | { readonly kind: 'Alarm'; readonly alarm: Alarm; readonly isActive: boolean }
  | { readonly kind: 'ClusterVersion'; readonly version: string };

const HEADER = 100;
const V2_METHODS = new Set(['PUT', 'POST', 'DELETE', 'QGET', 'SYNC']);

/**
 * The field numbers of the requests that do not affect the imported data: reads, logins, member attributes, downgrade
 * settings, and lease checkpoints (every imported lease starts with its full TTL).
 */
const WITHOUT_EFFECT = new Set([3, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1301, 1302, 9900]);

/**
 * Returns null for an entry that can never affect the imported data.
 *
 * @throws NotReplayable, MalformedMessage, GrpcError
 */
export function decodeRaftRequest(data: Buffer): { readonly request: RaftRequest; readonly caller: Caller } | null {
  if (data.length === 0) return null;
  const fields = new ProtoFields(data);
  if (!fields.delimited.has(HEADER)) {
    // The keys of the v2 API are never imported. import/inspect.ts decides whether they may be discarded.
    if (V2_METHODS.has(fields.text(2))) return null;
    throw new NotReplayable('it has no header, and is not a request of the v2 API');
  }
  const header = new ProtoFields(fields.bytes(HEADER));
  const [field, body] = [...fields.delimited].find(([number]) => number !== HEADER) ?? [0, data];
  const request = WITHOUT_EFFECT.has(field) ? null : decodeBody(field, body);
  return request && { request, caller: { user: header.text(2), authRevision: header.number(3) } };
}

function decodeBody(field: number, body: Buffer): RaftRequest | null {
  if (field === 4) return toPut(checkedPut(decodePutRequest(body)));
  if (field === 5) return toDeleteRange(decodeDeleteRangeRequest(body));
  if (field === 6) return toTxn(checkedTxn(decodeTxnRequest(body)), MAX_TXN_OPERATIONS);
  const fields = new ProtoFields(body);
  switch (field) {
    case 7:
      return toCompact(fields.number(1));
    case 8: {
      const [ttlSeconds, id] = [fields.number(1), checkedLease(fields.int64(2))];
      return id === 0n || ttlSeconds > MAX_LEASE_TTL_SECONDS ? null : { kind: 'LeaseGrant', id, ttlSeconds };
    }
    case 9:
      return fields.int64(1) === 0n ? null : { kind: 'LeaseRevoke', id: checkedLease(fields.int64(1)) };
    case 10: {
      const action = (['Get', 'Activate', 'Deactivate'] as const)[fields.number(1)] ?? 'Get';
      const alarm = { memberId: fields.id(2), type: fields.number(3) };
      return action === 'Get' ? null : { kind: 'Alarm', alarm, isActive: action === 'Activate' };
    }
    case 1300:
      return { kind: 'ClusterVersion', version: fields.text(1) };
    default: {
      const change = decodeAuthChange(field, fields);
      return change && { kind: 'ChangeAuth', change };
    }
  }
}

function decodeAuthChange(field: number, fields: ProtoFields): AuthChange | null {
  const name = fields.text(1);
  switch (field) {
    case 1000:
      return { kind: 'Enable', tokenKey: randomTokenKey(randomBytes) };
    case 1011:
      return { kind: 'Disable' };
    case 1100: {
      const hasPassword = new ProtoFields(fields.bytes(3)).number(1) === 0;
      return {
        kind: 'AddUser',
        name,
        passwordHash: hasPassword ? passwordHashOf(fields.text(2), fields.text(4)) : null,
      };
    }
    case 1101:
      return { kind: 'DeleteUser', name };
    case 1103:
      return { kind: 'ChangePassword', name, passwordHash: passwordHashOf(fields.text(2), fields.text(3)) };
    case 1104:
      return { kind: 'GrantRole', name, role: fields.text(2) };
    case 1105:
      return { kind: 'RevokeRole', name, role: fields.text(2) };
    case 1200:
      return { kind: 'AddRole', name };
    case 1201:
      return { kind: 'DeleteRole', name };
    case 1203: {
      const permission = new ProtoFields(fields.bytes(2));
      const [right, key, end] = [permissionTypes[permission.number(1)], permission.bytes(2), permission.bytes(3)];
      if (!fields.delimited.has(2)) return null;
      if (right === undefined) throw new NotReplayable('it grants a permission of an unknown type');
      return { kind: 'GrantPermission', name, permission: { right, ...permittedKeys({ key, range_end: end }) } };
    }
    case 1204:
      return { kind: 'RevokePermission', name, ...permittedKeys({ key: fields.bytes(2), range_end: fields.bytes(3) }) };
    default:
      throw new NotReplayable(`it is a request of the unknown type ${field}`);
  }
}

function passwordHashOf(password: string, base64Hash: string): string | null {
  const hash = Buffer.from(base64Hash, 'base64');
  const isHashed = hash.toString('base64') === base64Hash && (password === '' || hash.length > 0);
  if (!isHashed) throw new NotReplayable('it sets a password without a valid hash');
  return hash.length === 0 ? null : hash.toString();
}

function checkedLease(id: bigint): bigint {
  if (id < 0n) throw new NotReplayable(`it uses the negative lease ID ${id}, which Quorate does not support`);
  return id;
}

function checkedPut(put: PutRequest): PutRequest {
  checkedLease(put.lease);
  return put;
}

function checkedTxn(txn: TxnRequest): TxnRequest {
  for (const operation of [...txn.success, ...txn.failure]) {
    if (operation?.kind === 'Put') checkedPut(operation.request);
    if (operation?.kind === 'Txn') checkedTxn(operation.request);
    if (operation?.kind === 'Range' && operation.request.revision < 0) {
      throw new NotReplayable('it is a transaction that reads at a negative revision');
    }
  }
  return txn;
}
