/** Selects the calls that end when the member moves its clients: watches and keep-alives. */
import type { ClientMover } from '../http2/client-mover.ts';
import { clientConnectionOf } from '../http2/port-sharing.ts';
import { etcdError } from './errors.ts';
import type { Call } from './grpc/call.ts';
import { requiresLeader } from './leader-monitor.ts';

const WATCH = '/etcdserverpb.Watch/Watch';
const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';

export function trackIfMovable(call: Call, mover: ClientMover): void {
  if (call.path !== WATCH && call.path !== KEEP_ALIVE) return;
  const socket = clientConnectionOf(call);
  if (socket === null || call.isOver) return;
  // etcd's Go client resumes its watches, and identifies itself with `client-api-version`.
  const expectsInterruption =
    call.path === KEEP_ALIVE || requiresLeader(call) || call.metadata('client-api-version') !== undefined;
  // After `no leader`, clientv3 would close a watch for good.
  call.onClose(mover.addStream(socket, { expectsInterruption, end: () => call.cancel(etcdError('stopped')) }));
}
