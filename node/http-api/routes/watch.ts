/** `GET /v1/watch`: changes as Server-Sent Events. A browser's EventSource can resume without gaps or duplicates. */

import { apiHeaders } from '../../../client/api/headers.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { clientConnectionOf } from '../../http2/port-sharing.ts';
import type { WatchBatch } from '../../server/api/types.ts';
import { DeliveryLoop, nextBatch } from '../../store/watch/index.ts';
import { watchBatchToJson } from '../json/json.ts';
import { invalid } from '../server/errors.ts';
import { EventStream, eventFrame, type StreamListener } from '../server/event-stream.ts';
import type { Exchange } from '../server/exchange.ts';
import { historyHeader } from './history-header.ts';
import { keysOfQuery, keysParameters } from './requested-keys.ts';

const watchParameters: ReadonlySet<string> = new Set([
  ...keysParameters,
  'start_revision',
  'prev',
  'skip_puts',
  'skip_deletes',
]);

export async function watch(exchange: Exchange): Promise<void> {
  const query = exchange.query(watchParameters);
  const keys = keysOfQuery(query);
  if (keys === null)
    throw invalid("specify the keys to watch: 'key', 'prefix' (empty for all keys), or 'from' and 'to'");
  const startRevision = startOf(exchange.request.headers['last-event-id'], query.integer('start_revision', 0));
  const account = exchange.api.member.admission.watches.newAccount(exchange.clientRequest.client);
  const options = {
    account,
    ...keys,
    startRevision,
    needsPrimary: exchange.needsPrimary,
    returnPrevious: query.flag('prev', false),
    skipPuts: query.flag('skip_puts', false),
    skipDeletes: query.flag('skip_deletes', false),
  };
  exchange.api.member.assertHasLeader();
  const source = await exchange.member.perform('watch', options);
  const end = Promise.withResolvers<void>();
  let stream: EventStream;
  try {
    // This read fails. Before the headers are sent, its error becomes an HTTP status instead of an event.
    if (startRevision > 0 && startRevision < exchange.api.member.position().compactedRevision) await nextBatch(source);
    const listener: StreamListener = {
      needsLeader: true,
      ended: () => {
        source.close();
        end.resolve();
      },
      // Prefer a progress event to a plain heartbeat, because it advances the client's resume revision. Without a
      // leader, skip it: this member cannot be sure that nothing has changed.
      quiet: () => {
        if (exchange.api.member.position().leader !== 0) source.requestProgress();
      },
    };
    const { member } = exchange.api;
    const headers = [...historyHeader(member), apiHeaders.revision, String(member.position().revision)];
    stream = new EventStream(exchange, listener, headers);
  } catch (error) {
    source.close();
    throw error;
  }
  const movable = { expectsInterruption: true, end: () => stream.end() };
  exchange.response.once('close', exchange.api.mover.addStream(clientConnectionOf(exchange.request), movable));
  // Send the revision immediately, so that a client can resume even if it reconnects before the first event.
  const delivered = startRevision === 0 ? source.revision : startRevision - 1;
  await stream.send(eventFrame('progress', { revision: delivered }, delivered));
  new DeliveryLoop(account, {
    send: (_watching, batch) => {
      if (batch !== null) return stream.send(batchFrame(batch, stream.isWithinEvent));
      stream.end();
      return undefined;
    },
    fail: async (_watching, error) => stream.fail(failureOf(exchange, error)),
  }).add({ watch: source });
  await end.promise;
}

/**
 * Returns the start revision. `Last-Event-ID` takes precedence, because a reconnecting browser repeats the original
 * URL.
 */
function startOf(lastEventId: string | string[] | undefined, startRevision: number | null): number {
  if (lastEventId === undefined || lastEventId === '') return startRevision ?? 0;
  const revision = /^\d{1,16}$/.test(String(lastEventId)) ? Number(lastEventId) : Number.NaN;
  if (Number.isSafeInteger(revision + 1)) return revision + 1;
  throw invalid(`Last-Event-ID is '${String(lastEventId)}'; it must be a revision`);
}

function failureOf(exchange: Exchange, error: unknown): RequestError {
  if (error instanceof RequestError) return error;
  exchange.api.log('error', 'api_watch_failed', { err: error });
  return new RequestError('internal', "the watch failed; see this member's log for details");
}

/**
 * Formats a batch as Server-Sent Events. Each revision is one event, even if a large revision spans several batches. A
 * client joins the `data:` lines and dispatches the event only when it ends. So a client that disconnects midway
 * requests the whole revision again. The `id:` line comes last, because some clients record the ID as soon as they read
 * it, and would then skip the rest of the revision.
 *
 * @param isStarted whether the previous batch has started the event
 */
function batchFrame(batch: WatchBatch, isStarted: boolean): string {
  const { revision, isContinued = false } = batch;
  if (batch.events.length === 0) return eventFrame('progress', { revision }, revision);
  const json = watchBatchToJson(batch);
  if (!isStarted && !isContinued) return eventFrame('events', json, revision);
  const begin = isStarted ? '' : `event: events\ndata: {"revision":${revision},"events":[\n`;
  const end = isContinued ? ',\n' : `]}\nid: ${revision}\n\n`;
  return `${begin}data: ${JSON.stringify(json.events).slice(1, -1)}${end}`;
}
