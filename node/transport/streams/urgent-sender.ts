/**
 * The urgent connection of one outgoing stream. Nothing can overtake the data in a kernel's buffer, so urgent frames
 * are also sent on a second connection while the stream is congested. It carries only copies, so its failure loses
 * nothing and needs no event. It opens on first use, and ends with its stream.
 */
import type { Connection, Traffic } from '../connections/connection.ts';
import type { DialAttempt, DialHandler } from '../connections/dial.ts';
import type { PeerFrame } from '../types.ts';
import { type NumberedFrame, writeFrame } from '../wire/frames.ts';
import { ProtocolError } from '../wire/protocol-error.ts';

type State =
  | { readonly kind: 'Idle' | 'Failed' }
  | { readonly kind: 'Dialing'; readonly attempt: DialAttempt; readonly waiting: NumberedFrame[] }
  | { readonly kind: 'Connected'; readonly connection: Connection };

/** Limits the copies that wait for the handshake. */
const MAX_WAITING_COPIES = 1024;

export class UrgentSender {
  readonly #dial: (handler: DialHandler) => DialAttempt;
  readonly #traffic: Traffic;
  #state: State = { kind: 'Idle' };
  #lastSequence = 0;

  constructor(dial: (handler: DialHandler) => DialAttempt, traffic: Traffic) {
    this.#dial = dial;
    this.#traffic = traffic;
  }

  /** Sends a copy if it can. Returns the sequence number that the original must carry. */
  copy(frame: PeerFrame): number {
    const copy = { sequence: ++this.#lastSequence, frame };
    if (this.#state.kind === 'Idle') this.#state = this.#connect();
    const state = this.#state;
    if (state.kind === 'Connected') writeCopy(state.connection, copy);
    else if (state.kind === 'Dialing' && state.waiting.length < MAX_WAITING_COPIES) state.waiting.push(copy);
    return copy.sequence;
  }

  /** Checks liveness, and permits another attempt after a failure. */
  tick(): void {
    if (this.#state.kind === 'Connected') this.#state.connection.tick();
    else if (this.#state.kind === 'Failed') this.#state = { kind: 'Idle' };
  }

  close(): void {
    const state = this.#state;
    if (state.kind === 'Dialing') state.attempt.cancel();
    if (state.kind === 'Connected') state.connection.close({ reason: 'its stream has ended', refusal: null });
  }

  #connect(): State {
    const waiting: NumberedFrame[] = [];
    const failed = (): void => {
      this.#state = { kind: 'Failed' };
    };
    const frame = (body: Buffer): never => {
      throw new ProtocolError(`received a frame of type ${body[0]} on a send-only connection`);
    };
    const attempt = this.#dial({
      failed,
      connected: (connection) => {
        this.#state = { kind: 'Connected', connection };
        connection.established({ frame, ended: failed }, this.#traffic, true);
        for (const copy of waiting.splice(0)) writeCopy(connection, copy);
      },
    });
    return { kind: 'Dialing', attempt, waiting };
  }
}

function writeCopy(connection: Connection, { sequence, frame }: NumberedFrame): void {
  if (connection.isBacklogged) return;
  writeFrame(connection.writer, frame, sequence);
  connection.flushSoon();
}
