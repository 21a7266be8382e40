/**
 * Writes the operator's Kubernetes events (events.k8s.io/v1). Repeats are aggregated in one object, each reason is rate
 * limited per subject, and memory is bounded. These limits keep a runaway loop from filling etcd or suppressing other
 * events.
 */
import { type BackoffBounds, backoffMs } from '../../platform/runtime/backoff.ts';
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import { TokenBucket } from '../../platform/runtime/token-bucket.ts';
import { isKubeError, type KubeError } from './errors.ts';
import { type Event, eventKind } from './kinds.ts';
import { microTime } from './micro-time.ts';
import type { EventNote, EventRecorder, EventSubject, KubeApi, Random } from './types.ts';

export interface EventsOptions {
  readonly api: KubeApi;
  readonly clock: Clock;
  readonly random: Random;
  /** The event's `reportingController`, for example `quorate.dev/operator`. */
  readonly controller: string;
  /** The event's `reportingInstance`: the name of the operator's pod. */
  readonly instance: string;
  readonly observer?: EventsObserver;
}

export interface EventsObserver {
  /**
   * Called when an event is dropped.
   * @param error the API server's error; null if one of the operator's own limits suppressed the event
   */
  dropped(reason: string, error: KubeError | null): void;
}

/** The limits of client-go's spam filter, applied per subject and reason: a burst of 25, then one every 5 minutes. */
const reasonRate = { perSecond: 1 / 300, burst: 25 };
/** A repeat after a pause this long creates a new event instead of raising the count, as in client-go. */
const seriesMs = 6 * 60_000;
/** The shortest time between two updates of the same event's count. */
const recountMs = 30_000;
const mostSeries = 2000;
const mostWaiting = 500;
const mostTries = 4;
const backoff: BackoffBounds = { minMs: 500, maxMs: 8000 };
/** The API's limit for `note`, which it counts in bytes. */
const mostMessageBytes = 1024;

interface Series {
  readonly event: Event;
  count: number;
  /** The count that the API server has stored; 0 before the event is created. */
  writtenCount: number;
  lastMs: number;
  lastWallMs: number;
  writtenAtMs: number;
}

export class Events implements EventRecorder {
  readonly #options: EventsOptions;
  /** Least recently used first. */
  readonly #series = new Map<string, Series>();
  /** The rate limiters, keyed by the subject's UID and the reason; least recently used first. */
  readonly #budgets = new Map<string, TokenBucket>();
  readonly #waiting = new Set<Series>();
  readonly #stopping = new AbortController();
  #writing: Promise<void> | null = null;
  #lastNamedMicros = 0;

  constructor(options: EventsOptions) {
    this.#options = options;
  }

  record(subject: EventSubject, note: EventNote): void {
    if (this.#stopping.signal.aborted) return;
    const { clock } = this.#options;
    const nowMs = clock.nowMs();
    const key = JSON.stringify([subject.metadata.uid, note]);
    const known = this.#series.get(key);
    if (known !== undefined && nowMs - known.lastMs < seriesMs) {
      known.count += 1;
      known.lastMs = nowMs;
      known.lastWallMs = clock.wallMs();
      touch(this.#series, key, known, mostSeries);
      this.#write(known);
      return;
    }
    const spender = `${subject.metadata.uid} ${note.reason}`;
    const budget = this.#budgets.get(spender) ?? new TokenBucket(reasonRate);
    touch(this.#budgets, spender, budget, mostSeries);
    if (budget.isEmpty(nowMs)) {
      this.#options.observer?.dropped(note.reason, null);
      return;
    }
    budget.reserve(nowMs);
    const wallMs = clock.wallMs();
    const series: Series = {
      event: this.#eventOf(subject, note, wallMs),
      count: 1,
      writtenCount: 0,
      lastMs: nowMs,
      lastWallMs: wallMs,
      writtenAtMs: Number.NEGATIVE_INFINITY,
    };
    touch(this.#series, key, series, mostSeries);
    this.#write(series);
  }

  /** Flushes pending events for at most `withinMs` milliseconds, and records no events afterward. */
  async stop(withinMs: number): Promise<void> {
    const late = this.#options.clock.after(withinMs, () => this.#stopping.abort());
    await this.#writing;
    // Flush the counts whose update was still being rate limited.
    for (const series of this.#series.values()) {
      if (series.writtenCount > 0 && series.count > series.writtenCount) this.#waiting.add(series);
    }
    await this.#writeAll(true);
    late.cancel();
    this.#stopping.abort();
  }

  #write(series: Series): void {
    if (!this.#isDue(series)) return;
    if (this.#waiting.size >= mostWaiting) {
      this.#options.observer?.dropped(series.event.reason ?? '', null);
      return;
    }
    this.#waiting.add(series);
    this.#writing ??= this.#writeAll(false);
  }

  /**
   * Whether the event's count may be written again. Until then, repeats are counted in memory, and a later repeat or
   * `stop` writes the count.
   */
  #isDue({ writtenAtMs }: Series): boolean {
    return this.#options.clock.nowMs() - writtenAtMs >= recountMs;
  }

  /** Writes one event at a time: events must not compete with more important requests. */
  async #writeAll(alsoEarly: boolean): Promise<void> {
    for (const series of this.#waiting) {
      this.#waiting.delete(series);
      if (alsoEarly || this.#isDue(series)) await this.#writeOne(series);
      if (this.#stopping.signal.aborted) break;
    }
    this.#writing = null;
  }

  async #writeOne(series: Series): Promise<void> {
    const { clock, random, observer } = this.#options;
    const { signal } = this.#stopping;
    for (let tries = 1; ; tries += 1) {
      const { count } = series;
      try {
        await this.#send(series, signal);
        series.writtenCount = count;
        series.writtenAtMs = clock.nowMs();
        return;
      } catch (error) {
        if (!isKubeError(error)) throw error;
        if (!error.mayHaveHappened || tries === mostTries || signal.aborted) {
          observer?.dropped(series.event.reason ?? '', error);
          return;
        }
        await pause(clock, backoffMs(backoff, tries, random), signal);
      }
    }
  }

  async #send({ event, count, writtenCount, lastWallMs }: Series, signal: AbortSignal): Promise<void> {
    const { api } = this.#options;
    const series = count === 1 ? {} : { series: { count, lastObservedTime: microTime(lastWallMs) } };
    const { namespace = '', name = '' } = event.metadata ?? {};
    try {
      if (writtenCount > 0) await api.patch(eventKind, { namespace, name }, series, { signal });
      else await api.create(eventKind, { ...event, ...series }, { signal });
    } catch (error) {
      // AlreadyExists: an earlier attempt created the event, but its response was lost. NotFound: Kubernetes has
      // deleted the event, by default after an hour.
      if (isKubeError(error, 'AlreadyExists') && writtenCount === 0) return;
      if (!isKubeError(error, 'NotFound') || writtenCount === 0) throw error;
      await api.create(eventKind, { ...event, ...series }, { signal });
    }
  }

  /** `kubectl describe` lists these events by name, so the suffix starts with the time, as in client-go. */
  #nextSuffix(wallMs: number): string {
    this.#lastNamedMicros = Math.max(this.#lastNamedMicros + 1, Math.floor(wallMs * 1000));
    const salt = Math.floor(this.#options.random() * 2 ** 16);
    return this.#lastNamedMicros.toString(16).padStart(14, '0') + salt.toString(16).padStart(4, '0');
  }

  #eventOf(subject: EventSubject, { type, reason, action, message }: EventNote, wallMs: number): Event {
    const { controller, instance } = this.#options;
    return {
      metadata: {
        // The API requires this namespace for events about cluster-scoped objects.
        namespace: subject.metadata.namespace || 'default',
        name: `${subject.metadata.name.slice(0, 200)}.${this.#nextSuffix(wallMs)}`,
      },
      eventTime: microTime(wallMs),
      reportingController: controller,
      reportingInstance: instance,
      type,
      reason,
      action,
      note: truncated(message),
      regarding: reference(subject),
    };
  }
}

function reference({ apiVersion, kind, metadata: { namespace, name, uid } }: EventSubject) {
  return { apiVersion, kind, name, uid, ...(namespace ? { namespace } : {}) };
}

function truncated(message: string): string {
  const bytes = Buffer.from(message);
  if (bytes.length <= mostMessageBytes) return message;
  return `${bytes
    .subarray(0, mostMessageBytes - 8)
    .toString('utf8')
    .replace(/\uFFFD+$/, '')} …`;
}

/**
 * Marks the entry as the most recently used. Evicts the least recently used entry if the map has more than `most`
 * entries.
 */
function touch<V>(map: Map<string, V>, key: string, value: V, most: number): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > most) map.delete(map.keys().next().value!);
}
