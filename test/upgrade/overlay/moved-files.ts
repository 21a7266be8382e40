/** The files that a release's tests import and that have moved since, each with the file that has its exports now. */

export const movedFilesByVersion: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '0.6.0': {
    'client/auth-api.ts': 'client/gateway/auth-api.ts',
    'client/bootstrap.ts': 'client/cluster/bootstrap.ts',
    'client/cursor.ts': 'client/watches/cursor.ts',
    'client/election.ts': 'client/locks/election.ts',
    'client/event-stream.ts': 'client/watches/event-stream.ts',
    'client/join.ts': 'client/cluster/join.ts',
    'client/key-value.ts': 'client/keys/key-value.ts',
    'client/lease.ts': 'client/leases/lease.ts',
    'client/lock.ts': 'client/locks/lock.ts',
    'client/lost-member.ts': 'client/cluster/lost-member.ts',
    'client/retry.ts': 'client/calls/retry.ts',
    'client/streams.ts': 'client/cluster/streams.ts',
    'client/transaction.ts': 'client/keys/transaction.ts',
    'client/types.ts': 'client/index.ts',
    'client/update.ts': 'client/keys/update.ts',
    'client/uplink.ts': 'client/calls/uplink.ts',
    'client/watch.ts': 'client/watches/watch.ts',
  },
};
