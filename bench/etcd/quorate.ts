/** A three-member Quorate, with its own defaults: it syncs every write. */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { System } from './member-process.ts';
import { type Place, type Program, startMembers } from './start-members.ts';

const CLI = fileURLToPath(new URL('../../cli/main.ts', import.meta.url));

export const quorate: System = {
  name: 'Quorate',
  start: (options = {}) => startMembers(program, options),
};

const program: Program = {
  launch: (place, founders, { tls, heapMiB }) => {
    const urlOf = ({ client }: Place): string => `${tls === undefined ? 'http' : 'https'}://${client}`;
    const args = [
      'node',
      `--name=${place.name}`,
      `--data-dir=${place.directory}`,
      `--listen-client=${place.client}`,
      `--listen-peer=${place.peer}`,
      `--advertise-peer=${place.advertisedPeer}`,
      founders.includes(place)
        ? `--initial-cluster=${founders.map((each) => `${each.name}=${urlOf(each)}`).join(',')}`
        : `--join=${founders.map(urlOf).join(',')}`,
      '--log-level=error',
    ];
    if (tls !== undefined) {
      for (const use of ['client', 'peer']) {
        args.push(
          `--${use}-tls-cert=${tls.certPath}`,
          `--${use}-tls-key=${tls.keyPath}`,
          `--${use}-tls-ca=${tls.caPath}`,
        );
      }
    }
    const nodeFlags = heapMiB === undefined ? [] : [`--max-old-space-size=${heapMiB}`];
    return spawn(process.execPath, [...nodeFlags, CLI, ...args], { stdio: ['ignore', 'ignore', 'inherit'] });
  },
  // A member that joins tells the others itself.
  announce: async () => {},
};
