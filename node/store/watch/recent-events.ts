/**
 * The last events that were published. A watch that is only a little behind takes what it lacks from here, and keeps up from then
 * on. By reads of the engine alone it would not get there while writes go on, because something is applied during each of them.
 */
import type { DraftEvent } from '../execute/draft.ts';
import type { Position } from '../rows/row-values.ts';
import { EventsByKey } from './events-by-key.ts';
import type { Bounds } from './watch-index.ts';

/** Events are forgotten by generations: there are at most a full one and one that fills. */
const EVENTS_PER_GENERATION = 4096;
const BYTES_PER_GENERATION = 4 << 20;
/** About how much memory an event takes beside its key and value. */
const OVERHEAD_BYTES = 400;

type Generation = {
  readonly firstRevision: number;
  readonly events: DraftEvent[];
  readonly byKey: EventsByKey;
  /** What the keys and values are views of. It stays in memory as a whole, so it is counted as a whole, and once. */
  readonly buffers: Set<ArrayBufferLike>;
  bytes: number;
};

export class RecentEvents {
  #old: Generation;
  #young: Generation;

  /** @param revision the store's: what was before is not here */
  constructor(revision: number) {
    this.#old = generationFrom(revision + 1);
    this.#young = generationFrom(revision + 1);
  }

  /** All events from this revision on are here. */
  get firstRevision(): number {
    return this.#old.firstRevision;
  }

  /** @param revision the last one that these events make whole */
  add(events: readonly DraftEvent[], revision: number): void {
    const young = this.#young;
    for (const { event, keyText } of events) {
      // Previous versions are left out: few watches want them, and those look them up when the event is delivered.
      young.events.push({ event, keyText, previous: null });
      young.bytes += OVERHEAD_BYTES;
      hold(young, event.item.key.buffer);
      hold(young, event.item.value.buffer);
    }
    const fullness = Math.max(young.events.length / EVENTS_PER_GENERATION, young.bytes / BYTES_PER_GENERATION);
    if (fullness < 1) return;
    this.#young = generationFrom(revision + 1);
    // One batch may have made it far too large.
    this.#old = fullness < 2 ? young : generationFrom(revision + 1);
  }

  /** The events from a position on, whose revision is not before `firstRevision`; with `bounds` only those of these keys. */
  since(position: Position, bounds: Bounds | null = null): readonly DraftEvent[] {
    const of = ({ events, byKey }: Generation): DraftEvent[] => {
      const first = placeOf(position, events);
      return bounds === null ? events.slice(first) : byKey.within(bounds, first);
    };
    return of(this.#old).concat(of(this.#young));
  }
}

function generationFrom(firstRevision: number): Generation {
  const events: DraftEvent[] = [];
  return { firstRevision, events, byKey: new EventsByKey(events), buffers: new Set(), bytes: 0 };
}

function hold(generation: Generation, buffer: ArrayBufferLike): void {
  if (generation.buffers.has(buffer)) return;
  generation.buffers.add(buffer);
  generation.bytes += buffer.byteLength;
}

/** Where the events begin that are not before this position. */
function placeOf({ revision, sub }: Position, events: readonly DraftEvent[]): number {
  let low = 0;
  let high = events.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const { event } = events[middle]!;
    const isBefore = event.item.modRevision < revision || (event.item.modRevision === revision && event.sub < sub);
    if (isBefore) low = middle + 1;
    else high = middle;
  }
  return low;
}
