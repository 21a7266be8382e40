/**
 * `v3electionpb.Election`: the client at the head of the queue is the leader, and its key holds the proclaimed value.
 */

import { RequestError } from '../../../../platform/runtime/request-error.ts';
import type { WatchAccount } from '../../../admission/watch-account.ts';
import type { KeyValue, LeaseId, Txn, TxnResult, Watch } from '../../../store/types.ts';
import { DeliveryLoop } from '../../../store/watch/index.ts';
import type { EtcdContext } from '../../context.ts';
import { etcdError } from '../../errors.ts';
import type { Call } from '../../grpc/call.ts';
import { type Methods, serverStream, unary } from '../../grpc/method.ts';
import { Code, GrpcError } from '../../grpc/status.ts';
import { type HeaderMessage, headerMessage } from '../../proto/header.ts';
import { reflected } from '../../proto/reflected.ts';
import { write } from '../write.ts';
import { acquire } from './acquire.ts';
import { dequeue, head, prefixOf, type QueueEntry, underPrefix } from './queue-entry.ts';

type HeaderOnly = { readonly header: HeaderMessage };
type LeaderKey = {
  readonly name: Buffer;
  readonly key: Buffer;
  readonly rev: bigint | number;
  readonly lease: LeaseId;
};
type KeyValueMessage = {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly create_revision: number;
  readonly mod_revision: number;
  readonly version: number;
  readonly lease: LeaseId;
};
type Leader = HeaderOnly & { readonly kv: KeyValueMessage };

const campaignRequest = reflected<{ name: Buffer; lease: LeaseId; value: Buffer }>('v3electionpb.CampaignRequest');
const campaignResponse = reflected<HeaderOnly & { leader: LeaderKey }>('v3electionpb.CampaignResponse');
const proclaimRequest = reflected<{ leader?: LeaderKey | null; value: Buffer }>('v3electionpb.ProclaimRequest');
const proclaimResponse = reflected<HeaderOnly>('v3electionpb.ProclaimResponse');
const leaderRequest = reflected<{ name: Buffer }>('v3electionpb.LeaderRequest');
const leaderResponse = reflected<Leader>('v3electionpb.LeaderResponse');
const resignRequest = reflected<{ leader?: LeaderKey | null }>('v3electionpb.ResignRequest');
const resignResponse = reflected<HeaderOnly>('v3electionpb.ResignResponse');

export function electionMethods(etcd: EtcdContext): Methods {
  const headerAt = (revision: number): HeaderOnly => ({ header: headerMessage(etcd.header(revision)) });
  return {
    '/v3electionpb.Election/Campaign': unary(campaignRequest.decode, campaignResponse.encode, async (request, call) => {
      const held = await acquire(etcd, request, call);
      if (held === null) throw new GrpcError(Code.Unknown, 'election: not leader');
      const { key, revision, lease } = held.entry;
      const leader = { name: request.name, key, rev: revision, lease };
      return { header: headerMessage(etcd.header()), leader };
    }),
    '/v3electionpb.Election/Proclaim': unary(
      proclaimRequest.decode,
      proclaimResponse.encode,
      async ({ leader, value }, call) => {
        const { revision, succeeded } = await proclaim(etcd, placeOf(leader), value, call);
        if (!succeeded) throw new GrpcError(Code.Unknown, 'election: not leader');
        return headerAt(revision);
      },
    ),
    '/v3electionpb.Election/Leader': unary(leaderRequest.decode, leaderResponse.encode, async ({ name }, call) => {
      const { items, revision } = await head(etcd, prefixOf(name), call);
      if (items[0] === undefined) throw new GrpcError(Code.Unknown, 'election: no leader');
      return { ...headerAt(revision), kv: messageOf(items[0]) };
    }),
    '/v3electionpb.Election/Observe': serverStream(
      leaderRequest.decode,
      leaderResponse.encode,
      ({ name }, call, send) =>
        observe(etcd, prefixOf(name), call, (revision, kv) => send({ ...headerAt(revision), kv: messageOf(kv) })),
    ),
    '/v3electionpb.Election/Resign': unary(resignRequest.decode, resignResponse.encode, async ({ leader }, call) => {
      const { revision } = await dequeue(etcd, placeOf(leader), 'Create', call);
      return headerAt(revision);
    }),
  };
}

type Held = Pick<QueueEntry, 'key' | 'revision' | 'lease'>;

function proclaim(etcd: EtcdContext, { key, revision, lease }: Held, value: Buffer, call: Call): Promise<TxnResult> {
  const command: Txn = {
    kind: 'Txn',
    compares: [{ key, rangeEnd: null, comparison: 'Equal', target: 'Create', number: revision }],
    success: [{ kind: 'Put', key, value, lease, returnPrevious: false }],
    failure: [],
  };
  return write(etcd, command, 'Txn', call);
}

function placeOf(leader: LeaderKey | null | undefined): Held {
  if (!leader) throw new GrpcError(Code.Unknown, '"leader" field must be provided');
  if (leader.key.length === 0) throw etcdError('emptyKey');
  const revision = Number(leader.rev);
  // No candidate's key can have such a revision or lease, so the caller cannot be the leader.
  if (!Number.isSafeInteger(revision) || revision < 1 || leader.lease < 0n) {
    throw new GrpcError(Code.Unknown, 'election: not leader');
  }
  return { key: leader.key, revision, lease: leader.lease };
}

type OnLeader = (revision: number, leader: KeyValue) => Promise<void> | undefined;

/** Streams the current leader and its proclamations, then each successor, until the client cancels. */
async function observe(etcd: EtcdContext, prefix: Buffer, call: Call, onLeader: OnLeader): Promise<void> {
  const { signal } = call;
  const account = etcd.member.admission.watches.newAccount(call.request.client);
  while (!signal.aborted) {
    const { key, revision, reported } = await reportLeader(etcd, prefix, call, onLeader);
    await reported;
    const watch = await etcd.memberOf(call).perform('watch', {
      account,
      ...(key === null ? underPrefix(prefix) : { key, rangeEnd: null }),
      startRevision: revision + 1,
      returnPrevious: false,
    });
    const stop = (): void => watch.close();
    signal.addEventListener('abort', stop, { once: true });
    try {
      if (!signal.aborted) await follow(watch, account, key !== null, onLeader);
    } finally {
      signal.removeEventListener('abort', stop);
      watch.close();
    }
  }
}

/** Copies the leader's key, and leaves waiting to the caller, because a view would pin a leaf for as long. */
async function reportLeader(
  etcd: EtcdContext,
  prefix: Buffer,
  call: Call,
  onLeader: OnLeader,
): Promise<{ readonly key: Buffer | null; readonly revision: number; readonly reported?: ReturnType<OnLeader> }> {
  const { items, revision } = await head(etcd, prefix, call);
  const [leader] = items;
  if (leader === undefined) return { key: null, revision };
  return { key: Buffer.from(leader.key), revision, reported: onLeader(revision, leader) };
}

/**
 * Follows the current leader. Resolves when leadership may have changed: the leader left, or a candidate joined an
 * empty queue.
 */
function follow(watch: Watch, account: WatchAccount, hasLeader: boolean, onLeader: OnLeader): Promise<void> {
  return new Promise((resolve, reject) => {
    new DeliveryLoop(account, {
      send: async (_watching, batch) => {
        if (batch === null) return resolve();
        for (const { kind, item } of batch.events) {
          if (!hasLeader || kind === 'Delete') return watch.close();
          await onLeader(batch.revision, item);
        }
      },
      fail: async (_watching, error) =>
        error instanceof RequestError && error.code === 'compacted' ? resolve() : reject(error),
    }).add({ watch });
  });
}

function messageOf({ key, value, createRevision, modRevision, version, lease }: KeyValue): KeyValueMessage {
  return { key, value, create_revision: createRevision, mod_revision: modRevision, version, lease };
}
