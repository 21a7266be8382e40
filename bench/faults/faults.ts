/** The faults of one member, which last until the run ends. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Host, PEER_PORT } from './hosts.ts';

type Fault = {
  readonly description: string;
  /** The fault takes enough CPU time to slow other clusters on the machine. */
  readonly runsAlone?: true;
  /** @param healthy the other members, with the leader first if it is among them */
  readonly inject: (faulty: Host, healthy: readonly Host[]) => unknown;
};

export const FAULTS: Readonly<Record<string, Fault>> = {
  'slow-disk': {
    description: 'each sync takes 400 ms',
    inject: async ({ member }) => {
      const calls = 'fsync,fdatasync';
      const options = [`--attach=${member.pid}`, `--trace=${calls}`, `--inject=${calls}:delay_enter=400ms`];
      await once(spawn('strace', ['--follow-forks', ...options], { stdio: 'ignore' }), 'exit');
      throw new Error('strace ended before the run did: check that this machine permits ptrace');
    },
  },
  stutter: {
    description: 'stopped for 400 of every 500 ms',
    inject: async ({ member }) => {
      for (;;) {
        member.kill('SIGSTOP');
        await sleep(400);
        member.kill('SIGCONT');
        await sleep(100);
      }
    },
  },
  'packet-loss': {
    description: '20% of incoming packets are lost',
    inject: (faulty) => drop(faulty, 'INPUT -m statistic --mode random --probability 0.2'),
  },
  'one-link': {
    description: 'the leader and one follower cannot communicate',
    inject: (faulty, [other]) => drop(faulty, `INPUT -s ${other!.address}`),
  },
  'closed-port': {
    description: 'incoming peer connections are blocked',
    inject: (faulty) => drop(faulty, `INPUT -p tcp --dport ${PEER_PORT}`),
  },
  'no-egress': {
    description: 'outgoing peer connections are blocked',
    inject: (faulty) => drop(faulty, `OUTPUT -p tcp --dport ${PEER_PORT}`),
  },
  'wrong-mtu': {
    description: 'packets of 1,400 bytes or more are lost',
    inject: (faulty, healthy) => {
      drop(faulty, 'INPUT -m length --length 1400:');
      for (const host of healthy) drop(host, `INPUT -s ${faulty.address} -m length --length 1400:`);
    },
  },
  'crash-loop': {
    description: 'killed every 5 s',
    runsAlone: true,
    inject: async (faulty) => {
      for (;;) {
        await faulty.crashAndRestart();
        await sleep(5000);
      }
    },
  },
};

function drop(host: Host, rule: string): void {
  host.run(`iptables -A ${rule} -j DROP`);
}
