/** One open stream of Server-Sent Events. */

import type { ServerResponse } from 'node:http';
import type { RequestError } from '../../../platform/runtime/request-error.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import { Http1Output } from '../../http2/http1-output.ts';
import { ClientGone, errorBody } from './errors.ts';
import type { Exchange } from './exchange.ts';
import type { OpenStream } from './open-streams.ts';

const headers: readonly string[] = [
  'Content-Type',
  'text/event-stream; charset=utf-8',
  // Disable compression in proxies, which would buffer events until they have enough data to compress.
  'Cache-Control',
  'no-store, no-transform',
  'X-Content-Type-Options',
  'nosniff',
  // Disables response buffering in nginx.
  'X-Accel-Buffering',
  'no',
];

/** The text of one event. `id` is what a client sends back as `Last-Event-ID`. `data` becomes one line of JSON. */
export function eventFrame(name: string, data: unknown, id: number | null): string {
  return `${id === null ? '' : `id: ${id}\n`}event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;
}

export type StreamListener = {
  /** Whether the stream fails when the member loses its leader, because its data would be stale. */
  readonly needsLeader: boolean;
  /** Called once when the stream ends, for any reason. */
  ended(): void;
  /** Called at each heartbeat while the client keeps up. */
  quiet?(): void;
};

export class EventStream implements OpenStream {
  readonly #response: ServerResponse;
  readonly #listener: StreamListener;
  readonly #request: ClientRequest;
  readonly #output: Http1Output;
  /** Whether nothing was sent since the last heartbeat. */
  #isSilent = false;
  /** Whether the last write left an event unfinished. */
  isWithinEvent = false;
  isOpen = true;

  constructor(exchange: Exchange, listener: StreamListener, moreHeaders: readonly string[] = []) {
    const { response, api } = exchange;
    if (response.destroyed) throw new ClientGone();
    this.#response = response;
    this.#listener = listener;
    const { client } = exchange.clientRequest;
    this.#request = exchange.clientRequest;
    api.counts.enterStream(client);
    this.#output = new Http1Output(response, api.member.admission.memory, client);
    const remove = api.streams.add(this);
    response.once('close', () => {
      this.#finish();
      remove();
      api.counts.leaveStream(client);
    });
    exchange.beginStream(200, [...headers, ...moreHeaders]);
    if (exchange.request.method === 'HEAD') this.end();
    // Sets the browser's reconnection delay.
    else response.write('retry: 1000\n\n');
  }

  /**
   * Sends a frame (the text of an event) or part of a frame. Under backpressure, returns a promise that resolves when
   * the client is ready for more. The promise does not keep a copy of the frame.
   */
  send(frame: string): Promise<void> | undefined {
    this.isWithinEvent = !frame.endsWith('\n\n');
    this.#isSilent = false;
    this.#request.responseBytes += frame.length;
    return this.isOpen ? this.#output.write(frame) : undefined;
  }

  /** Whether the client is behind, so that further writes would only be buffered. */
  get isBlocked(): boolean {
    return this.#response.writableNeedDrain;
  }

  heartbeat(): void {
    if (!this.isOpen || this.isBlocked) return;
    // The heartbeat is a comment line. Inside an unfinished event, omit the empty line, which would end that event.
    if (this.#isSilent) this.#response.write(this.isWithinEvent ? ':\n' : ':\n\n');
    this.#isSilent = true;
    this.#listener.quiet?.();
  }

  leaderLost(why: RequestError): void {
    if (this.#listener.needsLeader) this.fail(why);
  }

  /** Ends the stream with a `failure` event, so that the client can switch members or give up. */
  fail({ code, message, detail }: RequestError): void {
    // In the middle of an event, the failure would become part of that event, so omit it. The client gets the error
    // when it reconnects.
    if (this.isOpen && !this.isWithinEvent)
      this.#response.write(eventFrame('failure', errorBody(code, message, detail), null));
    this.end();
  }

  end(): void {
    if (!this.isOpen) return;
    this.#response.end();
    this.#finish();
  }

  #finish(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.#listener.ended();
  }
}
