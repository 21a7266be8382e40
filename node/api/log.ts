/** `GET /v1/log`: streams committed log entries, for continuous archiving. */

import { apiHeaders } from '../../client/types.ts';
import { encodeLineage } from '../store/codec/lineage-codec.ts';
import { sendBytes } from './byte-stream.ts';
import { ClientGone, invalid } from './errors.ts';
import type { Exchange } from './exchange.ts';

const logParameters: ReadonlySet<string> = new Set(['from']);

export async function log(exchange: Exchange): Promise<void> {
  const { api, response, request } = exchange;
  const from = exchange.query(logParameters).integer('from', 1);
  if (from === null) throw invalid("'from' is missing: specify the first log index to read");
  exchange.member.assertHasLeader();
  api.counts.enterLog();
  const ended = new AbortController();
  const end = (): void => ended.abort();
  response.once('close', end);
  // The log exposes every key. Stop sending it if the client loses access, for example when authentication is enabled
  // or the client's user is deleted.
  const endIfRefused = (): void => {
    try {
      exchange.assertRoot();
    } catch {
      end();
    }
  };
  async function* checked(pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const piece of pieces) {
      endIfRefused();
      yield piece;
    }
  }
  // If the leader is lost, end the stream without an error. All entries sent so far are committed and stay valid.
  const remove = api.streams.add({ end, leaderLost: end, heartbeat: endIfRefused });
  try {
    const pieces = await exchange.member.readLog(from, ended.signal);
    if (response.destroyed) throw new ClientGone();
    exchange.beginStream(200, [
      'Content-Type',
      'application/octet-stream',
      'X-Content-Type-Options',
      'nosniff',
      apiHeaders.clusterId,
      exchange.member.position().clusterId,
      apiHeaders.lineage,
      encodeLineage(exchange.member.lineage()),
    ]);
    if (request.method === 'HEAD') response.end();
    else await sendBytes(response, checked(pieces), ended.signal, api.limits.maxStallMs);
  } finally {
    remove();
    api.counts.leaveLog();
  }
}
