/**
 * Simulated time: a queue of events that run sequentially, ordered by (time, sequence).
 *
 * Microtasks are drained after each event, so asynchronous production code runs as far as it can before time advances.
 * A whole run is one synchronous call that blocks the real event loop, so no real timer, file, thread or socket can
 * affect it.
 */

export type ScheduledEvent = { readonly timeMs: number; readonly sequence: number; run: (() => void) | null };

export class Scheduler {
  nowMs = 0;
  /** How many events were run so far. */
  stepCount = 0;
  readonly #heap: ScheduledEvent[] = [];
  #sequence = 0;

  /** Calls `run` after `delayMs`. Simultaneous events run in scheduling order. */
  after(delayMs: number, run: () => void): ScheduledEvent {
    if (!(delayMs >= 0)) throw new RangeError(`an event cannot be scheduled in ${delayMs} ms`);
    const event: ScheduledEvent = { timeMs: this.nowMs + delayMs, sequence: this.#sequence++, run };
    this.#push(event);
    return event;
  }

  cancel(event: ScheduledEvent): void {
    event.run = null;
  }

  /** Runs the next event and drains its microtasks. Returns false if no events remain. */
  step(): boolean {
    for (;;) {
      const event = this.#pop();
      if (event === undefined) return false;
      if (event.run === null) continue;
      this.nowMs = event.timeMs;
      this.stepCount++;
      event.run();
      drainMicrotasks();
      return true;
    }
  }

  #push(event: ScheduledEvent): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(event, heap[parent]!)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): ScheduledEvent | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined || heap.length === 0) return first;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!isBefore(heap[child]!, last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

/**
 * Drains the microtask and nextTick queues, and reports unhandled rejections. It works only outside a microtask; see
 * `synchronously`.
 */
export const drainMicrotasks: () => void = (process as unknown as { _tickCallback: () => void })._tickCallback;

/** Calls `body` directly from the event loop, outside any promise continuation, so that `drainMicrotasks` works. */
export function synchronously<T>(body: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    setImmediate(() => {
      try {
        resolve(body());
      } catch (error) {
        reject(error);
      }
    });
  });
}

function isBefore(one: ScheduledEvent, other: ScheduledEvent): boolean {
  return one.timeMs < other.timeMs || (one.timeMs === other.timeMs && one.sequence < other.sequence);
}
