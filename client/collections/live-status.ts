/** Tracks whether a live collection or value is current. */

export type LiveStatus = {
  /**
   * The last revision that was applied in full, or 0. It does not advance while a value is invalid, so a write has
   * arrived if this is at least the write's revision.
   */
  readonly revision: number;
  /** False after 5 seconds without a connection to a member, and after the updates have ended. */
  readonly isConnected: boolean;
  /** False while a stored value is invalid, or the key of a `liveValue` is missing or unread. */
  readonly isValid: boolean;
};

/** A failover or an election takes less, and is no outage. */
const OUTAGE_AFTER_MS = 5_000;

export class StatusTracker {
  readonly #onConnectionChange: (isConnected: boolean) => void;
  #status: LiveStatus = { revision: 0, isConnected: true, isValid: false };
  /** Set from the loss of the stream until its return. */
  #outageTimer: ReturnType<typeof setTimeout> | undefined;
  #hasEnded = false;

  constructor(onConnectionChange: (isConnected: boolean) => void) {
    this.#onConnectionChange = onConnectionChange;
  }

  get status(): LiveStatus {
    return this.#status;
  }

  /** @param validRevision null if a value is invalid */
  recordApplied(validRevision: number | null): void {
    const { revision, isConnected } = this.#status;
    this.#status = { revision: validRevision ?? revision, isConnected, isValid: validRevision !== null };
  }

  recordStreaming(isStreaming: boolean): void {
    if (this.#hasEnded) return;
    if (isStreaming) {
      clearTimeout(this.#outageTimer);
      this.#outageTimer = undefined;
      this.#setConnected(true);
    } else this.#outageTimer ??= setTimeout(() => this.#setConnected(false), OUTAGE_AFTER_MS);
  }

  /** The report waits until the application has the live value, because its callback may use it. */
  recordFailedFirstRead(): void {
    if (!this.#status.isConnected) return;
    this.#status = { ...this.#status, isConnected: false };
    setTimeout(() => this.#onConnectionChange(false), 0);
  }

  /** The end is no outage, so it is not reported. */
  end(): void {
    this.#hasEnded = true;
    clearTimeout(this.#outageTimer);
    this.#status = { ...this.#status, isConnected: false };
  }

  #setConnected(isConnected: boolean): void {
    if (isConnected === this.#status.isConnected) return;
    this.#status = { ...this.#status, isConnected };
    this.#onConnectionChange(isConnected);
  }
}
