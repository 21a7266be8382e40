/** `etcdserverpb.Maintenance`. */

import { etcdMemberId, hasEtcdIds } from '../../../store/cluster/index.ts';
import type { EtcdContext } from '../../context.ts';
import { etcdError } from '../../errors.ts';
import { type Call, untilAborted } from '../../grpc/call.ts';
import { type Methods, serverStream, unary } from '../../grpc/method.ts';
import { Code, GrpcError } from '../../grpc/status.ts';
import { type HeaderMessage, headerMessage } from '../../proto/header.ts';
import { reflected } from '../../proto/reflected.ts';
import { alarm, alarmRequest, alarmResponse } from './alarms.ts';
import { snapshot, snapshotResponse } from './snapshot.ts';
import { status, statusResponse } from './status.ts';

type HeaderOnly = { readonly header: HeaderMessage };
type Hash = HeaderOnly & { readonly hash: number };
type HashKv = Hash & { readonly compact_revision: number; readonly hash_revision: number };

const empty = reflected<object>('etcdserverpb.StatusRequest');
const defragmentResponse = reflected<object>('etcdserverpb.DefragmentResponse');
const hashResponse = reflected<Hash>('etcdserverpb.HashResponse');
const hashKvRequest = reflected<{ revision: bigint }>('etcdserverpb.HashKVRequest');
const hashKvResponse = reflected<HashKv>('etcdserverpb.HashKVResponse');
const moveLeaderRequest = reflected<{ targetID: bigint }>('etcdserverpb.MoveLeaderRequest');
const moveLeaderResponse = reflected<HeaderOnly>('etcdserverpb.MoveLeaderResponse');
const downgradeRequest = reflected<{ action: number; version: string }>('etcdserverpb.DowngradeRequest');
const downgradeResponse = reflected<HeaderOnly>('etcdserverpb.DowngradeResponse');

export function maintenanceMethods(etcd: EtcdContext): Methods {
  const headerOnly = (): HeaderOnly => ({ header: headerMessage(etcd.header()) });
  return {
    '/etcdserverpb.Maintenance/Alarm': unary(alarmRequest.decode, alarmResponse.encode, (request, call) =>
      alarm(etcd, request, call),
    ),
    '/etcdserverpb.Maintenance/Status': unary(empty.decode, statusResponse.encode, (_request, call) =>
      status(etcd, call),
    ),
    '/etcdserverpb.Maintenance/Defragment': unary(empty.decode, defragmentResponse.encode, async (_request, call) => {
      await untilAborted(etcd.memberOf(call).perform('defragment'), call);
      // etcd sends no header here.
      return {};
    }),
    '/etcdserverpb.Maintenance/Hash': unary(empty.decode, hashResponse.encode, async (_request, call) => {
      const { hash, revision } = await etcd.memberOf(call).perform('hash', 0, call.request);
      return { header: headerMessage(etcd.header(revision)), hash: shortHash(etcd, hash) };
    }),
    '/etcdserverpb.Maintenance/HashKV': unary(hashKvRequest.decode, hashKvResponse.encode, ({ revision }, call) =>
      hashKv(etcd, revision, call),
    ),
    '/etcdserverpb.Maintenance/Snapshot': serverStream(empty.decode, snapshotResponse.encode, (_request, call, send) =>
      snapshot(etcd, call, send),
    ),
    '/etcdserverpb.Maintenance/MoveLeader': unary(
      moveLeaderRequest.decode,
      moveLeaderResponse.encode,
      async ({ targetID }, call) => {
        await moveLeader(etcd, targetID, call);
        return headerOnly();
      },
    ),
    '/etcdserverpb.Maintenance/Downgrade': unary(
      downgradeRequest.decode,
      downgradeResponse.encode,
      async ({ action, version }, call) => {
        etcd.memberOf(call).require('administer');
        return refuseDowngrade(action, version);
      },
    ),
  };
}

async function hashKv(etcd: EtcdContext, revision: bigint, call: Call): Promise<HashKv> {
  const wanted = revision <= 0n ? 0 : Number(revision);
  const found = await etcd.memberOf(call).perform('hash', Math.min(wanted, Number.MAX_SAFE_INTEGER), call.request);
  return {
    header: headerMessage(etcd.header(found.revision)),
    hash: shortHash(etcd, found.hash),
    compact_revision: found.compactedRevision,
    hash_revision: found.hashedRevision,
  };
}

async function moveLeader(etcd: EtcdContext, targetId: bigint, call: Call): Promise<void> {
  const member = etcd.memberOf(call);
  member.require('administer');
  const { leader, memberId, membership } = etcd.member.position();
  if (leader !== memberId) throw etcdError('notLeader');
  const status = await etcd.member.status();
  const voters = status.state === 'Parked' ? [] : (status.membership?.voters ?? []);
  const target = voters.find((id) => etcdMemberId(membership, id) === targetId);
  if (target === undefined) throw etcdError('badTransferee');
  await member.perform('transferLeader', target, { timeoutMs: call.timeoutMs, mayForward: false });
}

const CANCEL = 2;

/**
 * Rejects downgrades, because a cluster cannot return to an older data format (docs/guides/upgrading.md). Returns
 * the errors that etcd returns when it has no valid downgrade target.
 */
async function refuseDowngrade(action: number, version: string): Promise<never> {
  if (action === CANCEL) throw etcdError('noDowngrade');
  if (action !== 0 && action !== 1) throw new GrpcError(Code.InvalidArgument, 'etcdserver: unknown method');
  throw etcdError(/^\d+\.\d+(\.\d+)?$/.test(version) ? 'badDowngradeTarget' : 'badDowngradeVersion');
}

/** etcd's hash of an empty store. JSON would omit a hash of 0. */
const EMPTY_HASH = 1_084_519_789;

/** Truncates a hexadecimal SHA-256 to a 32-bit number, the size of etcd's hashes. */
function shortHash({ member }: EtcdContext, hash: string): number {
  const { membership } = member.position();
  // A cluster without etcd's IDs may have members of an earlier release, which report 0, and hashes must agree.
  return Number.parseInt(hash.slice(0, 8), 16) || (membership !== null && hasEtcdIds(membership) ? EMPTY_HASH : 0);
}
