/**
 * The links between hosts. The kernel limits their bandwidth, so connections compete as on a real link. A relay on the
 * bridge adds the latency, because many kernels lack netem.
 */
import { execFileSync } from 'node:child_process';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { BRIDGE_ADDRESS, type Host, PEER_PORT } from '../faults/hosts.ts';

export class Links {
  /** The round-trip time between two hosts, by their addresses. */
  roundTripMs: (one: string, other: string) => number = () => 0;
  /** The TCP payload that members have sent to each other. */
  peerBytes = 0;
  #nextPort = PEER_PORT;

  /** Returns the address and port that the host must advertise to its peers. */
  openRelay(host: string): string {
    const port = this.#nextPort++;
    const options = { noDelay: true, allowHalfOpen: true };
    createServer(options, (caller) => {
      const target = connect({ ...options, host, port: PEER_PORT });
      const from = caller.remoteAddress ?? '';
      const delayMs = (): number => this.roundTripMs(from, host) / 2;
      this.#forward(caller, target, delayMs);
      this.#forward(target, caller, delayMs);
    }).listen(port, BRIDGE_ADDRESS);
    return `${BRIDGE_ADDRESS}:${port}`;
  }

  #forward(from: Socket, to: Socket, delayMs: () => number): void {
    let previous: Promise<unknown> = Promise.resolve();
    const delay = (deliver: () => unknown): void => {
      previous = Promise.all([previous, delayMs() > 0 && sleep(delayMs())]).then(deliver);
    };
    from.on('data', (chunk: Buffer) => {
      this.peerBytes += chunk.length;
      delay(() => to.write(chunk) || from.pause());
    });
    to.on('drain', () => from.resume());
    from.on('end', () => delay(() => to.end()));
    from.on('error', () => delay(() => to.destroy()));
  }
}

export function limitInbound({ bridgePort }: Host, mbitPerSecond: number): void {
  execFileSync('tc', describeLimit(bridgePort, mbitPerSecond).split(' '));
}

export function limitOutbound(host: Host, mbitPerSecond: number): void {
  host.run(`tc ${describeLimit('eth0', mbitPerSecond)}`);
}

function describeLimit(device: string, mbitPerSecond: number): string {
  return `qdisc add dev ${device} root tbf rate ${mbitPerSecond}mbit burst 16kb latency 100ms`;
}
