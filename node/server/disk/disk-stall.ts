/** Detects a write to the Raft log that hangs. It counts ticks, so that a paused process does not blame its disk. */
import type { Observer } from '../api/observer.ts';

export class DiskStall {
  readonly #observer: Observer;
  /** The duration of the write in progress, or null if there is none. */
  #waitedMs: number | null = null;
  #isStalled = false;

  constructor(observer: Observer) {
    this.#observer = observer;
  }

  /** How long the current write has been hanging, or null if the disk works. */
  get stalledMs(): number | null {
    return this.#isStalled ? this.#waitedMs : null;
  }

  writeStarted(): void {
    this.#waitedMs = 0;
  }

  writeEnded(): void {
    if (this.#isStalled) this.#observer.log('warn', 'disk_recovered', { stalled_ms: this.#waitedMs });
    this.#waitedMs = null;
    this.#isStalled = false;
  }

  tick(tickMs: number, limitMs: number): void {
    if (this.#waitedMs === null) return;
    this.#waitedMs += tickMs;
    if (this.#isStalled || this.#waitedMs < limitMs) return;
    this.#isStalled = true;
    this.#observer.log('error', 'disk_stalled', {
      stalled_ms: this.#waitedMs,
      message: 'a write to the Raft log has not completed: check the disk of the data directory',
    });
  }
}
