/** Counts in-flight requests, event streams, snapshots and log readers, and rejects new ones at the limit. */
import type { Client } from '../../admission/client.ts';
import { overloaded } from '../../admission/limit-error.ts';
import { SharedLimit } from '../../admission/shared-limit.ts';
import type { ApiLimits } from './limits.ts';

export class RequestCounts {
  readonly #limits: ApiLimits;
  readonly #requests: SharedLimit;
  readonly #streams: SharedLimit;
  snapshotStreams = 0;
  logStreams = 0;

  constructor(limits: ApiLimits) {
    this.#limits = limits;
    this.#requests = new SharedLimit('httpRequests', limits.maxRequestsInFlight);
    this.#streams = new SharedLimit('eventStreams', limits.maxStreams);
  }

  enterRequest(client: Client): void {
    if (!this.#requests.allows(client, 1)) throw overloaded(`${this.#requests.used} requests are in flight`);
    this.#requests.add(client, 1);
  }

  leaveRequest(client: Client): void {
    this.#requests.add(client, -1);
  }

  enterStream(client: Client): void {
    if (!this.#streams.allows(client, 1)) throw overloaded(`${this.#streams.used} event streams are open`);
    this.#streams.add(client, 1);
  }

  leaveStream(client: Client): void {
    this.#streams.add(client, -1);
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
