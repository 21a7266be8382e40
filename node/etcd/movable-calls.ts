/** Selects the calls that end when the member moves its clients: watches, keep-alives and lock waiters. */
import type { ClientMover, MovableStream } from '../http2/client-mover.ts';
import { clientConnectionOf } from '../http2/port-sharing.ts';
import { etcdError } from './errors.ts';
import type { Call } from './grpc/call.ts';
import { KEEP_ALIVE, requiresLeader, WATCH } from './leader-monitor.ts';

/** After `no leader`, clientv3 would close a watch for good. */
const MOVED = etcdError('stopped');

export function trackIfMovable(call: Call, mover: ClientMover): void {
  if (call.path !== WATCH && call.path !== KEEP_ALIVE) return;
  // etcd's Go client resumes its watches, and identifies itself with `client-api-version`.
  const expectsInterruption =
    call.path === KEEP_ALIVE || requiresLeader(call) || call.metadata('client-api-version') !== undefined;
  track(call, mover, { expectsInterruption, end: () => call.cancel(MOVED) });
}

/** Tracks a queued `Lock` or `Campaign` call. If only its keep-alives moved, it would block the queue indefinitely. */
export function trackWaitingCall(call: Call, mover: ClientMover, onMove: () => void): void {
  const end = (): void => {
    onMove();
    call.cancel(MOVED);
  };
  track(call, mover, { expectsInterruption: true, isWaitingCall: true, end });
}

function track(call: Call, mover: ClientMover, stream: MovableStream): void {
  const socket = clientConnectionOf(call);
  if (socket === null || call.isOver) return;
  call.onClose(mover.addStream(socket, stream));
}
