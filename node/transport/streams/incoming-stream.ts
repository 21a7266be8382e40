/** Receives the frames of one stream from a peer, and their copies from its urgent connection. */
import type { MemberId } from '../../raft/types.ts';
import type { Connection, ConnectionEnd, Traffic } from '../connections/connection.ts';
import type { Hello, PeerFrame } from '../types.ts';
import { FrameType } from '../wire/frame-types.ts';
import { readFrame, readNumberedFrame } from '../wire/frames.ts';
import type { Goodbye } from '../wire/handshake-frames.ts';
import type { Arrival } from '../wire/messages.ts';
import { PayloadSlab } from './payload-slab.ts';
import { UrgentMerge } from './urgent-merge.ts';

type IncomingHandler = {
  readonly frame: (frame: PeerFrame) => void;
  readonly receiving: () => void;
  readonly ended: (end: ConnectionEnd) => void;
};

export class IncomingStream {
  readonly hello: Hello;
  readonly #connection: Connection;
  readonly #traffic: Traffic;
  readonly #copied: Arrival;
  readonly #merge: UrgentMerge<PeerFrame>;
  #urgentConnection: Connection | null = null;

  constructor(connection: Connection, hello: Hello, self: MemberId, traffic: Traffic, handler: IncomingHandler) {
    const slab = new PayloadSlab();
    const route = { from: hello.memberId, to: self };
    const owned: Arrival = { ...route, keep: (view) => view };
    this.hello = hello;
    this.#connection = connection;
    this.#traffic = traffic;
    this.#copied = { ...route, keep: (view) => slab.keep(view) };
    this.#merge = new UrgentMerge(handler.frame);
    connection.established(
      {
        frame: (body, isOwned) => {
          if (body[0] === FrameType.Numbered) {
            const { sequence, frame } = readNumberedFrame(body, this.#copied);
            this.#merge.receiveOriginal(sequence, frame);
          } else handler.frame(readFrame(body, isOwned ? owned : this.#copied));
          this.#merge.releaseCopies();
        },
        receiving: () => {
          handler.receiving();
          this.#merge.releaseCopies();
        },
        ended: (end) => {
          this.#urgentConnection?.close({ reason: 'its stream has ended', refusal: null });
          handler.ended(end);
        },
      },
      traffic,
      false,
    );
  }

  acceptUrgent(connection: Connection): void {
    this.#urgentConnection?.close({ reason: 'replaced by a newer connection', refusal: null });
    this.#urgentConnection = connection;
    connection.established(
      {
        frame: (body) => {
          const { sequence, frame } = readNumberedFrame(body, this.#copied);
          this.#merge.receiveCopy(sequence, frame);
        },
        ended: () => {
          this.#urgentConnection = null;
        },
      },
      this.#traffic,
      false,
    );
  }

  tick(): void {
    this.#connection.tick();
    this.#urgentConnection?.tick();
  }

  /** Resolves when the stream's socket is closed. */
  close(goodbye: Goodbye): Promise<void> {
    this.#urgentConnection?.close(goodbye);
    this.#connection.close(goodbye);
    return this.#connection.closed;
  }
}
