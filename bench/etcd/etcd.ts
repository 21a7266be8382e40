/** An etcd cluster with default settings: it syncs every write. */
import { etcdCommand, peerUrlOf } from '../../test/harness/member-commands.ts';
import { until } from '../../test/harness/until.ts';
import { leaderOf, type System, withClient } from './member-process.ts';
import { type Program, startMembers } from './start-members.ts';

export const etcd: System = {
  name: 'etcd',
  start: (options = {}) => startMembers(program, options),
};

/** The larger loads exceed the default quota of 2 GiB. */
export const ETCD_FLAGS: readonly string[] = [`--quota-backend-bytes=${32 * 2 ** 30}`, '--log-level=error'];

const program: Program = {
  launch: (member, initialMembers) => etcdCommand(member, initialMembers, ETCD_FLAGS),
  logsToFiles: true,
  register: async (cluster, member) => {
    // etcd refuses a new member until all existing members have been connected for five seconds.
    await until('etcd to accept a new member', async () =>
      withClient(await leaderOf(cluster), (client) =>
        client.cluster.memberAdd({ peerURLs: [peerUrlOf(member)] }),
      ).catch(() => null),
    );
  },
};
