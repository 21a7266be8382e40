/** `v3lockpb.Lock`: the client at the head of the queue holds the lock while its lease is alive. */

import type { LeaseId } from '../../../store/types.ts';
import type { EtcdContext } from '../../context.ts';
import { etcdError } from '../../errors.ts';
import type { Call } from '../../grpc/call.ts';
import { type Methods, unary } from '../../grpc/method.ts';
import { Code, GrpcError } from '../../grpc/status.ts';
import { type HeaderMessage, headerMessage } from '../../proto/header.ts';
import { reflected } from '../../proto/reflected.ts';
import { write } from '../write.ts';
import { acquire } from './acquire.ts';

type LockRequest = { readonly name: Buffer; readonly lease: LeaseId };
type LockResponse = { readonly header: HeaderMessage; readonly key: Buffer };

const lockRequest = reflected<LockRequest>('v3lockpb.LockRequest');
const lockResponse = reflected<LockResponse>('v3lockpb.LockResponse');
const unlockRequest = reflected<{ readonly key: Buffer }>('v3lockpb.UnlockRequest');
const unlockResponse = reflected<{ readonly header: HeaderMessage }>('v3lockpb.UnlockResponse');

export function lockMethods(etcd: EtcdContext): Methods {
  return {
    '/v3lockpb.Lock/Lock': unary(lockRequest.decode, lockResponse.encode, (request, call) => lock(etcd, request, call)),
    '/v3lockpb.Lock/Unlock': unary(unlockRequest.decode, unlockResponse.encode, async ({ key }, call) => {
      if (key.length === 0) throw etcdError('emptyKey');
      const command = { kind: 'DeleteRange', key, rangeEnd: null, returnPrevious: false } as const;
      const { revision } = await write(etcd, command, 'DeleteRange', call);
      return { header: headerMessage(etcd.header(revision)) };
    }),
  };
}

async function lock(etcd: EtcdContext, { name, lease }: LockRequest, call: Call): Promise<LockResponse> {
  const held = await acquire(etcd, { name, lease }, call);
  if (held === null) throw new GrpcError(Code.Unknown, 'mutex: session is expired');
  return { header: headerMessage(etcd.header(held.headRevision)), key: held.entry.key };
}
