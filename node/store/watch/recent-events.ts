/**
 * Keeps the most recently published events, from which a slightly lagging watch catches up. Under continuous writes,
 * a watch that read only from the engine would never catch up, because new events arrive during each read.
 */
import type { AppliedEvent } from '../engine/applied-batch.ts';
import type { Position } from '../engine/layout/row-values.ts';
import { partitionPoint } from '../keys/partition-point.ts';
import { EventsByKey } from './events-by-key.ts';
import type { Bounds } from './watch-index.ts';

/** Events are evicted by generation. At most one full generation and one partial generation exist. */
const BYTES_PER_GENERATION = 4 << 20;
/** The approximate memory overhead of an event, in addition to its key and value. */
const OVERHEAD_BYTES = 400;

type Generation = {
  readonly firstRevision: number;
  readonly events: AppliedEvent[];
  readonly byKey: EventsByKey;
  /**
   * The buffers that back the keys and values. A view pins its whole buffer, so each buffer is counted once, in full.
   */
  readonly buffers: Set<ArrayBufferLike>;
  bytes: number;
};

export class RecentEvents {
  readonly #eventsPerGeneration: number;
  #old: Generation;
  #young: Generation;

  /** @param revision the store's current revision; only later events are kept */
  constructor(revision: number, eventsPerGeneration: number) {
    this.#eventsPerGeneration = eventsPerGeneration;
    this.#old = generationFrom(revision + 1);
    this.#young = generationFrom(revision + 1);
  }

  /** All events from this revision on are available. */
  get firstRevision(): number {
    return this.#old.firstRevision;
  }

  /** @param revision the store's revision after these events */
  add(events: readonly AppliedEvent[], revision: number): void {
    const young = this.#young;
    for (const { event, keyText } of events) {
      // Omit previous versions. The few watches that need them look them up on delivery.
      young.events.push({ event, keyText, previous: null });
      young.bytes += OVERHEAD_BYTES;
      hold(young, event.item.key.buffer);
      hold(young, event.item.value.buffer);
    }
    const fullness = Math.max(young.events.length / this.#eventsPerGeneration, young.bytes / BYTES_PER_GENERATION);
    if (fullness < 1) return;
    this.#young = generationFrom(revision + 1);
    // Drop the generation if one batch has made it far too large.
    this.#old = fullness < 2 ? young : generationFrom(revision + 1);
  }

  /** The events from a position on, optionally limited to `bounds`. Those before `firstRevision` are missing. */
  since(position: Position, bounds: Bounds | null = null): readonly AppliedEvent[] {
    const of = ({ events, byKey }: Generation): AppliedEvent[] => {
      const first = placeOf(position, events);
      return bounds === null ? events.slice(first) : byKey.within(bounds, first);
    };
    return of(this.#old).concat(of(this.#young));
  }
}

function generationFrom(firstRevision: number): Generation {
  const events: AppliedEvent[] = [];
  return { firstRevision, events, byKey: new EventsByKey(events), buffers: new Set(), bytes: 0 };
}

function hold(generation: Generation, buffer: ArrayBufferLike): void {
  if (generation.buffers.has(buffer)) return;
  generation.buffers.add(buffer);
  generation.bytes += buffer.byteLength;
}

/** The index of the first event at or after this position. */
function placeOf({ revision, sub }: Position, events: readonly AppliedEvent[]): number {
  return partitionPoint(
    events,
    ({ event }) => event.item.modRevision < revision || (event.item.modRevision === revision && event.sub < sub),
  );
}
