/**
 * What an ordinary event does to the calls that are open on the affected member. The outcomes are the same on the
 * leader and on a follower, and in both start modes. Unless an outcome says otherwise, the next client gets the lock.
 * With QUORATE_TEST_SERVER=etcd, the tests verify the outcomes of etcd 3.6.
 */

export type Server = 'etcd' | 'quorate etcd' | 'quorate node';
export type Event = 'SIGTERM' | 'SIGKILL' | 'removal' | 'transfer';

const SURVIVES = 'survives';
const LOST = 'Unavailable: connection lost';
const STOPPED = 'Unavailable: etcdserver: server stopped';
const BLOCKS = ', and blocks the next client';

/** etcd's Go client repeats neither a waiting RPC nor `Observe`. All other calls survive every event. */
type Cell = { readonly waiter: string; readonly observer: string };

const TABLE: Readonly<Record<Event, { readonly etcd: Cell; readonly quorate: Cell }>> = {
  SIGTERM: {
    etcd: { waiter: LOST, observer: LOST },
    quorate: { waiter: STOPPED, observer: STOPPED },
  },
  SIGKILL: {
    etcd: { waiter: LOST + BLOCKS, observer: LOST },
    quorate: { waiter: LOST + BLOCKS, observer: LOST },
  },
  removal: {
    etcd: { waiter: LOST + BLOCKS, observer: LOST },
    quorate: { waiter: STOPPED + BLOCKS, observer: STOPPED },
  },
  transfer: {
    etcd: { waiter: SURVIVES, observer: SURVIVES },
    quorate: { waiter: SURVIVES, observer: SURVIVES },
  },
};

export function expectedOutcomes(server: Server, event: Event): Record<string, string> {
  const { waiter, observer } = TABLE[event][server === 'etcd' ? 'etcd' : 'quorate'];
  return {
    watch: SURVIVES,
    'watch with hasleader': SURVIVES,
    session: SURVIVES,
    'Mutex holder': SURVIVES,
    'Mutex waiter': SURVIVES,
    'Lock holder': SURVIVES,
    'Lock waiter': waiter,
    Campaign: waiter,
    Observe: observer,
  };
}
