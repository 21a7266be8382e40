/** Models a node autoscaler by the room that it adds: each large pod needs its own, which arrives after three minutes. */
import type { Live, ObjectStore } from './object-store.ts';
import { hasFinished, podSpec, requestedMillicores } from './pods.ts';
import { recordEvent } from './warning-events.ts';

export const LARGE_MILLICORES = 7_777;
const SCALE_UP_MS = 180_000;

export class Autoscaler {
  readonly #store: ObjectStore;
  readonly #arrivalsMs: number[] = [];

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  /** Orders room for a pending pod if there is none. @returns whether the room exists */
  provideRoom(pod: Live, nowMs: number): boolean {
    if (!isLarge(pod)) return true;
    const placed = this.#store.list('Pod').filter((one) => isLarge(one) && podSpec(one).nodeName && !hasFinished(one));
    this.#arrivalsMs[placed.length] ??= nowMs + SCALE_UP_MS;
    if (nowMs >= this.#arrivalsMs[placed.length]!) return true;
    recordEvent(
      this.#store,
      pod,
      { reason: 'TriggeredScaleUp', note: 'pod triggered scale-up' },
      new Date(nowMs).toISOString(),
    );
    return false;
  }
}

function isLarge(pod: Live): boolean {
  return requestedMillicores(pod) === LARGE_MILLICORES;
}
