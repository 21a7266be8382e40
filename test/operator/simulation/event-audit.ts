/**
 * Checks that an operator process emits a Kubernetes event in every reconciliation that writes. Each process has its
 * own audit, because a paused process can resume while others reconcile.
 */
export class EventAudit {
  /** The number of events that this process has emitted. */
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

  /** The writes of this reconciliation, excluding the status. */
  get actions(): readonly string[] {
    return this.#written.filter((what) => what !== 'status');
  }

  /** An interrupted multi-call action is retried as a whole and emits its event then. */
  wasReconcileInterrupted(): void {
    this.#written = [];
  }

  /** Returns the writes of this reconciliation if it emitted no event. */
  silentWrites(): readonly string[] {
    if (this.events > this.#eventsBefore) return [];
    // The status already reports an election, and the leader Service's endpoint only follows it, so neither needs an
    // event.
    return this.#written.filter((what) => what !== 'status' && what !== 'EndpointSlice');
  }
}
