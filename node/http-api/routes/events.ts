/** `GET /v1/events`: live cluster events as Server-Sent Events, used by the console at /ui. */
import { isRefusal } from '../../server/auth/authorized-member.ts';
import { EventStream, eventFrame } from '../server/event-stream.ts';
import type { Exchange } from '../server/exchange.ts';

const noParameters: ReadonlySet<string> = new Set();

export async function events(exchange: Exchange): Promise<void> {
  exchange.query(noParameters);
  const { member, clusterView, memberEvents } = exchange.api;
  const stops: (() => void)[] = [];
  const stream = new EventStream(exchange, {
    // Keep streaming without a leader, because that is when users need the console most for troubleshooting.
    needsLeader: false,
    ended: () => {
      for (const stop of stops) stop();
    },
  });
  if (!stream.isOpen) return;
  const send = (name: 'member' | 'cluster', data: unknown): void => {
    try {
      exchange.member.recheck();
      void stream.send(eventFrame(name, data, null));
    } catch (error) {
      if (!isRefusal(error)) throw error;
      stream.fail(error);
    }
  };
  for (const event of memberEvents.all()) send('member', event);
  stops.push(
    member.onEvent(() => {
      send('member', memberEvents.all().at(-1));
      void clusterView.refresh();
    }),
    clusterView.watch((view) => {
      // A slow client can skip an update, because each update has the full status of all members.
      if (!stream.isBlocked) send('cluster', view);
    }),
  );
}
