/**
 * Admission control: counts in-flight requests, body bytes, event streams, snapshots and log readers, and rejects new
 * ones at the limit to bound memory. The memory of large responses is limited separately, by `ResponseBudget`.
 */
import { RequestError } from '../server/request-error.ts';
import type { ApiLimits } from './limits.ts';

export class Admission {
  readonly #limits: ApiLimits;
  requestsInFlight = 0;
  bufferedBytes = 0;
  streams = 0;
  snapshotStreams = 0;
  logStreams = 0;

  constructor(limits: ApiLimits) {
    this.#limits = limits;
  }

  enterRequest(): void {
    if (this.requestsInFlight >= this.#limits.maxRequestsInFlight) {
      throw overloaded(`${this.requestsInFlight} requests are in flight`);
    }
    this.requestsInFlight += 1;
  }

  leaveRequest(bytes: number): void {
    this.requestsInFlight -= 1;
    this.bufferedBytes -= bytes;
  }

  /** Reserves bytes for a request body. `leaveRequest` releases them. */
  reserveBytes(bytes: number): void {
    if (this.bufferedBytes + bytes > this.#limits.maxBufferedBytes) {
      throw overloaded(`requests of ${this.bufferedBytes} bytes are in flight`);
    }
    this.bufferedBytes += bytes;
  }

  enterStream(): void {
    if (this.streams >= this.#limits.maxStreams) throw overloaded(`${this.streams} event streams are open`);
    this.streams += 1;
  }

  leaveStream(): void {
    this.streams -= 1;
  }

  enterSnapshot(): void {
    if (this.snapshotStreams >= this.#limits.maxSnapshotStreams) {
      throw overloaded(`${this.snapshotStreams} snapshots are being sent`);
    }
    this.snapshotStreams += 1;
  }

  leaveSnapshot(): void {
    this.snapshotStreams -= 1;
  }

  enterLog(): void {
    if (this.logStreams >= this.#limits.maxLogStreams) throw overloaded(`${this.logStreams} log streams are open`);
    this.logStreams += 1;
  }

  leaveLog(): void {
    this.logStreams -= 1;
  }
}

function overloaded(what: string): RequestError {
  return new RequestError('overloaded', `this member is overloaded: ${what}; retry later or use another member`);
}
