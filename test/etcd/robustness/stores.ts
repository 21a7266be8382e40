/** The two stores that can be checked: Quorate, and etcd as a control. */
import { join } from 'node:path';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { etcdCommand, quorateCommand } from '../../harness/member-commands.ts';
import type { Launch } from '../../harness/process-cluster.ts';
import type { Cluster } from './cluster.ts';
import { persistedRequests, writeRequests } from './persisted-requests.ts';

/** As in etcd's own robustness tests. */
const PROGRESS = '--watch-progress-notify-interval=100ms';

export type Store = {
  readonly name: 'Quorate' | 'etcd';
  readonly launch: Launch;
  /**
   * Passes the members' persisted requests to the checker. `directory` is the history's directory.
   *
   * @returns additional arguments for the checker
   */
  readonly handOver: (cluster: Cluster, directory: string) => Promise<string[]>;
};

/** @param program the Node script that members run */
export function quorate(flags: readonly string[] = [], program: string = CLI): Store {
  return {
    name: 'Quorate',
    // The checker reads the log from its beginning, so members archive what they truncate.
    launch: (member, initialMembers) =>
      quorateCommand(member, { initialMembers, program, flags: ['--log-archive-size=4GiB', PROGRESS, ...flags] }),
    handOver: async ({ urls }, directory) => {
      await writeRequests(join(directory, 'requests.json'), await persistedRequests(urls));
      return [];
    },
  };
}

export const etcd: Store = {
  name: 'etcd',
  launch: (member, initialMembers) => etcdCommand(member, initialMembers, [PROGRESS]),
  handOver: async ({ members }) => [members.map(({ directory }) => directory).join(',')],
};
