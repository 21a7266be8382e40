/** Makes the detectors of a real member report a health fault. */
import type { MockTracker } from 'node:test';
import { replacementNote } from '../../store/cluster/replication/replaced.ts';
import { parked } from '../lifecycle/phase.ts';
import type { LocalMember } from '../member.ts';

/** The faults last until `mock` is reset. */
export function faultInjectors(mock: MockTracker, member: LocalMember) {
  const { phase } = member;
  const replica = member.replica!;
  const { progress, state, space, log } = replica;
  const store = state.servingStore();
  const report = <T extends object>(detector: T, values: Partial<T>): void => {
    for (const name of Object.keys(values) as (keyof T)[]) mock.getter(detector, name, () => values[name]);
  };
  const park = (...why: Parameters<typeof parked>): void => {
    Object.assign(phase, { ...parked(...why), state: phase.state });
    mock.property(phase, 'state', 'Parked');
  };
  const cutOff = (outage: 'NoLeader' | 'LeaderUnreachable'): void => {
    // Otherwise the monitor would remember the outage.
    mock.method(progress, 'tick', () => {});
    report(progress, { outage, withoutLeaderMs: 3000 });
  };
  return {
    parked: () => park('NoData', 'it has no data'),
    parkedAfterRemoval: () => park('Removed', 'it was removed'),
    removed: () => report(replica, { wasRemoved: true }),
    joining: () => {
      report(state, { isMember: false });
      mock.property(phase, 'state', 'Joining');
    },
    catchingUp: () => report(replica, { hasCaughtUp: false }),
    noLeader: () => cutOff('NoLeader'),
    leaderUnreachable: () => cutOff('LeaderUnreachable'),
    reconnected: () => report(progress, { lacksProgress: true }),
    noProgress: () => report(progress, { outage: 'NoProgress', lacksProgress: true }),
    storageStalled: () => {
      report(progress, { outage: 'StorageStalled', lacksProgress: true });
      report(log.stall, { stalledMs: 9000 });
    },
    logStall: () => report(log.stall, { stalledMs: 2000 }),
    engineStall: () => report(state, { isStalled: true }),
    directoryDeleted: () => report(space, { isDirectoryDeleted: true }),
    corrupt: () => report(store, { corrupt: [replica.id] }),
    corruptPeer: () => report(store, { corrupt: [replica.id + 1] }),
    overQuota: () => report(store, { overQuota: [replica.id] }),
    lowSpace: () => report(space, { isLow: true, isGrowthRefused: true }),
    lowSpaceOnPeer: () => report(space, { isGrowthRefused: true }),
    incompleteCopy: () => report(store, { replication: { ...store.replication, role: { state: 'AwaitingSource' } } }),
    replaced: () =>
      report(store, {
        replication: {
          role: { state: 'Fenced', source: 'c2', attempt: 1, promotion: null },
          follower: { ...store.replication.follower, sourceProcess: replacementNote('c2', 1) },
        },
      }),
  };
}
