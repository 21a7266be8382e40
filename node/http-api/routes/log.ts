/** `GET /v1/log`: streams committed log entries, for continuous archiving. */

import { apiHeaders } from '../../../client/api/headers.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { isRefusal } from '../../server/auth/authorized-member.ts';
import { encodeLineage } from '../../store/codec/index.ts';
import { sendBytes } from '../server/byte-stream.ts';
import { ClientGone, invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';

const logParameters: ReadonlySet<string> = new Set(['from']);

export async function log(exchange: Exchange): Promise<void> {
  const { api, response, request } = exchange;
  const from = exchange.query(logParameters).integer('from', 1);
  if (from === null) throw invalid("'from' is missing: specify the first log index to read");
  api.member.assertHasLeader();
  api.counts.enterLog();
  const ended = new AbortController();
  const end = (): void => ended.abort();
  response.once('close', end);
  // If the leader is lost, end the stream without an error. All entries sent so far are committed and stay valid.
  const remove = api.streams.add({ end, leaderLost: end });
  try {
    const pieces = await exchange.member.perform('readLog', from, ended.signal);
    if (response.destroyed) throw new ClientGone();
    exchange.beginStream(200, [
      'Content-Type',
      'application/octet-stream',
      'X-Content-Type-Options',
      'nosniff',
      apiHeaders.clusterId,
      api.member.position().clusterId,
      apiHeaders.lineage,
      encodeLineage(api.member.lineage()),
    ]);
    if (request.method === 'HEAD') response.end();
    else await sendBytes(exchange, pieces, ended.signal);
  } catch (error) {
    // The same goes for a reader that loses its permission or its cluster. It gets the error when it reconnects.
    const isReplaced = error instanceof RequestError && error.code === 'replaced';
    if (!(isRefusal(error) || isReplaced) || !response.headersSent) throw error;
    response.end();
  } finally {
    remove();
    api.counts.leaveLog();
  }
}
