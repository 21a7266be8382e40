/** Counts in-flight requests, event streams, snapshots and log readers, and rejects new ones at the limit. */
import type { Admission } from '../../admission/admission.ts';
import type { Client } from '../../admission/client.ts';
import { overloaded } from '../../admission/limit-error.ts';
import { SharedLimit } from '../../admission/shared-limit.ts';
import type { ApiLimits } from './limits.ts';

export class RequestCounts {
  readonly #limits: ApiLimits;
  readonly #clients: Admission['clients'];
  readonly #requests: SharedLimit;
  readonly #streams: SharedLimit;
  snapshotStreams = 0;
  logStreams = 0;

  constructor(limits: ApiLimits, admission: Admission) {
    this.#clients = admission.clients;
    this.#limits = limits;
    this.#requests = new SharedLimit('httpRequests', () => limits.maxRequestsInFlight);
    this.#streams = new SharedLimit('eventStreams', () => limits.maxStreams);
    admission.limits.track('http_requests', () => this.#requests);
    admission.limits.track('event_streams', () => this.#streams);
    admission.limits.track('snapshot_downloads', () => ({
      used: this.snapshotStreams,
      limit: limits.maxSnapshotStreams,
    }));
    admission.limits.track('log_readers', () => ({ used: this.logStreams, limit: limits.maxLogStreams }));
  }

  enterRequest(client: Client): void {
    if (!this.#requests.allows(client, 1))
      throw overloaded('http_requests', `${this.#requests.used} requests are in flight`);
    this.#requests.add(client, 1);
  }

  leaveRequest(client: Client): void {
    this.#requests.add(client, -1);
  }

  enterStream(client: Client): void {
    this.#clients.admitStream(client);
    if (!this.#streams.allows(client, 1))
      throw overloaded('event_streams', `${this.#streams.used} event streams are open`);
    this.#streams.add(client, 1);
  }

  leaveStream(client: Client): void {
    this.#streams.add(client, -1);
  }

  enterSnapshot(): void {
    if (this.snapshotStreams >= this.#limits.maxSnapshotStreams) {
      throw overloaded('snapshot_downloads', `${this.snapshotStreams} snapshots are being sent`);
    }
    this.snapshotStreams += 1;
  }

  leaveSnapshot(): void {
    this.snapshotStreams -= 1;
  }

  enterLog(): void {
    if (this.logStreams >= this.#limits.maxLogStreams)
      throw overloaded('log_readers', `${this.logStreams} log streams are open`);
    this.logStreams += 1;
  }

  leaveLog(): void {
    this.logStreams -= 1;
  }
}
