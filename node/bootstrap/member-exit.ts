/** Ends the process, as etcd does, when the member stops participating in its cluster (the `Parked` state). */

import { ConfigError } from '../../platform/process/configuration.ts';
import type { Log } from '../../platform/runtime/log.ts';
import type { LocalMember } from '../server/member.ts';

const REJOIN =
  'run "etcdctl member remove" if the cluster still lists this member, empty its data directory, run ' +
  '"etcdctl member add", and start it with --initial-cluster-state existing';

/**
 * Resolves when the cluster has removed the member, which is a clean exit in etcd.
 *
 * @throws ConfigError when the member stops participating for another reason
 */
export function untilRemoved(member: LocalMember, log: Log): Promise<void> {
  return new Promise((resolve, reject) => {
    const check = (): void => {
      const { phase } = member;
      if (phase.state !== 'Parked') return;
      if (phase.isDurable) {
        // A restart cannot repair damage, and the alert needs this member's metrics.
        if (phase.reason !== 'Damaged') reject(new ConfigError([phase.message]));
        return;
      }
      switch (phase.reason) {
        case 'Removed':
          log('warn', 'member_removed', {
            message: `the member has been permanently removed from the cluster. To join again, ${REJOIN}`,
          });
          return resolve();
        case 'ForeignCluster': {
          // The peers may have lost their data and bootstrapped again, which leaves this member with the only copy.
          const remedy =
            'Check which cluster has the data that you need. To keep the data of this member, stop the others and ' +
            `start it with --force-new-cluster. To discard it, ${REJOIN}`;
          return reject(new ConfigError([`${phase.message}. ${remedy}`]));
        }
        case 'NotAMember':
        case 'Damaged':
          return reject(new ConfigError([`${phase.message}. To replace this member, ${REJOIN}`]));
        case 'NewerFormat':
          return reject(new ConfigError([phase.message]));
        case 'NoData':
        case 'Starting':
        case 'Stopped':
          return;
      }
    };
    member.onEvent(check);
    check();
  });
}
