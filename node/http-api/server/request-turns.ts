/**
 * Starts every HTTP request in its client's turn (admission/scheduler.ts). No path is exempt, because a flood of
 * even the cheapest requests, such as probes or unknown paths, would fill whole iterations of the event loop.
 */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Admission } from '../../admission/admission.ts';
import type { Client } from '../../admission/client.ts';
import type { MemoryBudget, Reservation } from '../../admission/memory-budget.ts';
import type { Scheduler } from '../../admission/scheduler.ts';
import { clientConnectionOf, requestOverheadBytes } from '../../http2/port-sharing.ts';

const HEALTH_CHECK_URL = /^\/(?:health|livez|readyz|version|$)/;

export function serveInTurns(admission: Admission, serve: RequestListener): RequestListener {
  const queues = new WeakMap<Socket, ConnectionQueue>();
  return (request, response) => {
    const client = admission.clients.of(clientConnectionOf(request));
    if (!isPipelined(response) && admission.scheduler.admits(client)) return serve(request, response);
    // Otherwise the connection would look long idle, and be the first to go at the connection limit.
    client.lastActiveMs = admission.clock.nowMs();
    const queue = queues.get(request.socket) ?? new ConnectionQueue(request.socket, client, admission, serve);
    queues.set(request.socket, queue);
    if (isPipelined(response)) queue.addPipelined(request, response);
    else queue.addFirst(request, response);
  };
}

/** Node assigns the socket to a response once all earlier responses of the connection are sent. */
function isPipelined(response: ServerResponse): boolean {
  return response.socket === null;
}

function waitingBytes(request: IncomingMessage): number {
  return request.rawHeaders.reduce((bytes, text) => bytes + text.length, requestOverheadBytes(request));
}

/** The requests of one connection that have not started, in order. */
class ConnectionQueue {
  readonly #socket: Socket;
  readonly #client: Client;
  readonly #scheduler: Scheduler;
  readonly #memory: MemoryBudget;
  readonly #serve: RequestListener;
  readonly #reservation: Reservation;
  #waiting: (() => void)[] = [];
  #isPaused = false;

  constructor(socket: Socket, client: Client, { scheduler, memory }: Admission, serve: RequestListener) {
    this.#socket = socket;
    this.#client = client;
    this.#scheduler = scheduler;
    this.#memory = memory;
    this.#serve = client.guard(serve);
    this.#reservation = memory.reserve(client, 'request');
    // Node's parser resumes the socket after each request.
    socket.on('resume', () => {
      if (this.#isPaused) socket.pause();
    });
    socket.once('close', () => {
      this.#waiting = [];
      this.#reservation.close();
    });
  }

  addFirst(request: IncomingMessage, response: ServerResponse): void {
    const bytes = waitingBytes(request);
    // A request cannot wait without memory. Its handler rejects it in the format of its API, unless it is a probe.
    if (!this.#reservation.tryAdd(bytes)) return this.#serve(request, response);
    // Node closes a half-closed connection, so 'end' is the last chance to respond to a health check by netcat.
    if (HEALTH_CHECK_URL.test(request.url!)) this.#socket.prependOnceListener('end', this.#startNext);
    this.#wait(() => {
      this.#socket.off('end', this.#startNext);
      this.#reservation.add(-bytes);
      this.#serve(request, response);
    });
  }

  addPipelined(request: IncomingMessage, response: ServerResponse): void {
    const bytes = waitingBytes(request);
    // An error response would free nothing, because it would wait behind the earlier responses too.
    if (!this.#reservation.tryAdd(bytes)) {
      this.#memory.refuse(this.#client);
      return this.#client.disconnect();
    }
    response.once('socket', () => this.#reservation.add(-bytes));
    if (this.#waiting.length === 0 && this.#scheduler.admits(this.#client)) return this.#serve(request, response);
    this.#wait(() => this.#serve(request, response));
    if (!this.#isPaused) this.#socket.pause();
    this.#isPaused = true;
  }

  #wait(start: () => void): void {
    if (this.#waiting.push(start) === 1) this.#scheduler.defer('input', this.#client, this.#takeTurn);
  }

  readonly #startNext = (): void => this.#waiting.shift()?.();

  readonly #takeTurn = (): void => {
    const start = this.#waiting.shift();
    if (start === undefined || this.#socket.destroyed) return;
    if (this.#waiting.length > 0) this.#scheduler.defer('bulkInput', this.#client, this.#takeTurn);
    else if (this.#isPaused) {
      this.#isPaused = false;
      this.#socket.resume();
    }
    start();
  };
}
