/** A three-member etcd, with etcd's own defaults: it syncs every write. */
import { spawn } from 'node:child_process';
import { until } from '../../test/harness/until.ts';
import { leaderOf, type StartOptions, type System, withClient } from './member-process.ts';
import { type Place, type Program, startMembers } from './start-members.ts';

export const etcd: System = {
  name: 'etcd',
  start: (options = {}) => startMembers(program, options),
};

const program: Program = {
  launch: (place, founders, { tls }) => {
    const scheme = schemeOf(tls);
    const peerUrl = ({ advertisedPeer }: Place): string => `${scheme}://${advertisedPeer}`;
    const isFounder = founders.includes(place);
    const all = isFounder ? founders : [...founders, place];
    const args = [
      `--name=${place.name}`,
      `--data-dir=${place.directory}`,
      `--listen-client-urls=${scheme}://${place.client}`,
      `--advertise-client-urls=${scheme}://${place.client}`,
      `--listen-peer-urls=${scheme}://${place.peer}`,
      `--initial-advertise-peer-urls=${peerUrl(place)}`,
      `--initial-cluster=${all.map((each) => `${each.name}=${peerUrl(each)}`).join(',')}`,
      `--initial-cluster-state=${isFounder ? 'new' : 'existing'}`,
      // Its default of 2 GiB would end the larger loads.
      `--quota-backend-bytes=${32 * 2 ** 30}`,
      '--log-level=error',
    ];
    if (tls !== undefined) {
      args.push(`--cert-file=${tls.certPath}`, `--key-file=${tls.keyPath}`);
      args.push(`--peer-cert-file=${tls.certPath}`, `--peer-key-file=${tls.keyPath}`);
      args.push(`--peer-trusted-ca-file=${tls.caPath}`, '--peer-client-cert-auth');
    }
    return spawn('etcd', args, { stdio: 'ignore' });
  },
  announce: async (cluster, { advertisedPeer }, { tls }) => {
    // etcd refuses it while one of its members has been connected for less than five seconds.
    await until('etcd to take one more member', async () =>
      withClient(await leaderOf(cluster), (client) =>
        client.cluster.memberAdd({ peerURLs: [`${schemeOf(tls)}://${advertisedPeer}`] }),
      ).catch(() => null),
    );
  },
};

function schemeOf(tls: StartOptions['tls']): string {
  return tls === undefined ? 'http' : 'https';
}
