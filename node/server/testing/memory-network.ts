/** Connects members in one process. Frames arrive in order, in a later event loop iteration. */

import { systemClock } from '../../../platform/runtime/clock.ts';
import type { Message } from '../../raft/types.ts';
import type { Hello, Network, NetworkEvents, PeerFrame, PeerState, RefusedHandshake } from '../../transport/types.ts';

type Endpoint = { readonly hello: Hello; readonly events: NetworkEvents };

/** A lagging member receives everything except log entries. A partition delays all frames until it heals. */
export type Link = 'Lagging' | 'Partitioned';

export class MemoryNetwork {
  /** The link of each member that is not healthy. */
  readonly links = new Map<number, Link>();
  readonly #endpoints = new Map<number, Endpoint>();
  readonly #delayed: (() => void)[] = [];

  heal(): void {
    this.links.clear();
    for (const deliver of this.#delayed.splice(0)) deliver();
  }

  /** Reports to a member that it has refused a caller. */
  refuse(id: number, refusal: RefusedHandshake): void {
    this.#endpoints.get(id)?.events.refused('10.0.0.9:1', refusal, 'Theirs');
  }

  join(): Network {
    let id = 0;
    const others = (): Endpoint[] => [...this.#endpoints.values()].filter(({ hello }) => hello.memberId !== id);
    return {
      start: async (hello, events) => {
        id = hello.memberId;
        this.#endpoints.set(id, { hello, events });
        for (const other of others()) {
          systemClock.soon(() => {
            other.events.connected(id, hello);
            events.connected(other.hello.memberId, other.hello);
          });
        }
      },
      send: (to, frame) => systemClock.soon(() => this.#deliver(id, to, frame)),
      peers: () => others().map(({ hello }) => connectedTo(hello)),
      close: async () => {
        this.#endpoints.delete(id);
        for (const { events } of others()) events.disconnected(id, true);
      },
      setPeers: () => {},
      probe: () => {},
      sendSnapshot: () => Promise.reject(new Error('this network carries no snapshots')),
    };
  }

  #deliver(from: number, to: number, frame: PeerFrame): void {
    if (this.links.get(from) === 'Partitioned' || this.links.get(to) === 'Partitioned') {
      this.#delayed.push(() => this.#deliver(from, to, frame));
      return;
    }
    const isLagging = this.links.get(to) === 'Lagging' && frame.kind === 'Raft';
    const delivered = isLagging ? { ...frame, messages: frame.messages.filter(isWithoutEntries) } : frame;
    this.#endpoints.get(to)?.events.frame(from, delivered);
  }
}

function isWithoutEntries({ kind }: Message): boolean {
  return kind !== 'AppendRequest';
}

function connectedTo(hello: Hello): PeerState {
  const times = { roundTripMs: 1, leastRoundTripMs: 1, clockSkewMs: 0 };
  const counts = { bytesSent: 0, bytesReceived: 0, messagesSent: 0, messagesReceived: 0, messagesDropped: 0 };
  return { id: hello.memberId, isConnected: true, hello, ...times, ...counts };
}
