/** The two stores that the judge can be put to: Quorate, and etcd itself, which shows that the judge works. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Cluster, Launch, Place } from './cluster.ts';
import { persistedRequests, writeRequests } from './persisted-requests.ts';

export const CLI: string = fileURLToPath(new URL('../../../cli/main.ts', import.meta.url));
/** As in etcd's own robustness tests. */
const PROGRESS = '--watch-progress-notify-interval=100ms';

export type Store = {
  readonly name: 'Quorate' | 'etcd';
  readonly launch: Launch;
  /**
   * Gives the judge what the members have persisted. `directory` is that of the history.
   *
   * @returns what the judge is told besides the folder
   */
  readonly handOver: (cluster: Cluster, directory: string) => Promise<string[]>;
};

const address = (port: number): string => `127.0.0.1:${port}`;

/** @param program the file for Node that members run */
export function quorate(flags: readonly string[] = [], program: string = CLI): Store {
  const urlOf = ({ clientPort }: Place): string => `http://${address(clientPort)}`;
  return {
    name: 'Quorate',
    launch: (place, founders) => [
      process.execPath,
      program,
      'node',
      `--name=${place.name}`,
      `--data-dir=${place.directory}`,
      `--listen-client=${address(place.clientPort)}`,
      `--listen-peer=${address(place.peerPort)}`,
      `--advertise-peer=${address(place.advertisedPort)}`,
      `--initial-cluster=${founders.map((each) => `${each.name}=${urlOf(each)}`).join(',')}`,
      // The judge reads the log from its beginning, whatever the members have cut of it.
      '--log-archive-size=4GiB',
      PROGRESS,
      ...flags,
    ],
    handOver: async ({ urls }, directory) => {
      await writeRequests(join(directory, 'requests.json'), await persistedRequests(urls));
      return [];
    },
  };
}

export const etcd: Store = {
  name: 'etcd',
  launch: (place, founders) => {
    const peerUrl = ({ advertisedPort }: Place): string => `http://${address(advertisedPort)}`;
    return [
      'etcd',
      `--name=${place.name}`,
      `--data-dir=${place.directory}`,
      `--listen-client-urls=http://${address(place.clientPort)}`,
      `--advertise-client-urls=http://${address(place.clientPort)}`,
      `--listen-peer-urls=http://${address(place.peerPort)}`,
      `--initial-advertise-peer-urls=${peerUrl(place)}`,
      `--initial-cluster=${founders.map((each) => `${each.name}=${peerUrl(each)}`).join(',')}`,
      PROGRESS,
    ];
  },
  handOver: async ({ members }) => [members.map(({ directory }) => directory).join(',')],
};
