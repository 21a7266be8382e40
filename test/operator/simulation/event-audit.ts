/**
 * Checks that one operator process tells of what it writes in each pass, by a Kubernetes event. A process that was stopped
 * goes on when others pass, so each has an audit of its own.
 */
export class EventAudit {
  /** The number of events of this process. */
  events = 0;
  #eventsBefore = 0;
  #written: string[] = [];

  beginReconcile(): void {
    this.#eventsBefore = this.events;
    this.#written = [];
  }

  /** @param what the kind of the written object, or `status` */
  wrote(what: string): void {
    this.#written.push(what);
  }

  /** What this pass has written, but for the status. */
  get actions(): readonly string[] {
    return this.#written.filter((what) => what !== 'status');
  }

  /** An act of several calls that was broken off is made again as a whole, and has its event then. */
  wasReconcileInterrupted(): void {
    this.#written = [];
  }

  /** Returns what this pass has written when it has told of nothing. */
  silentWrites(): readonly string[] {
    if (this.events > this.#eventsBefore) return [];
    // The status already tells of an election, and the endpoint of the leader's Service just follows it, so neither
    // needs an event.
    return this.#written.filter((what) => what !== 'status' && what !== 'EndpointSlice');
  }
}
