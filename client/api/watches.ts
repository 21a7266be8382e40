/** The events of `GET /v1/watch`. */
import type { ApiKeyValue } from './keys.ts';

/**
 * The data of the Server-Sent Event `events`, whose `id:` is the revision. All events of a revision arrive together.
 */
export type ApiWatchEvents = {
  revision: number;
  events: { type: 'put' | 'delete'; item: ApiKeyValue; previous?: ApiKeyValue }[];
};
/**
 * The event `progress`: all events up to `revision` have been delivered. It is sent at the start and when the watch is
 * idle, and its `id:` is also the revision. With `Last-Event-ID: R`, a watch resumes at revision R + 1. A watch that
 * cannot continue ends with the event `failure`, whose data is an ApiErrorBody (`compacted`, `stopping`, ...).
 */
export type ApiWatchProgress = { revision: number };
