/** Proposes a command with the request's options, and throws if the store rejects it. */

import { RETRY_AGE_HEADER } from '../../../client/api/headers.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { refusalOf } from '../../server/store-errors.ts';
import { wasStandbySince } from '../../store/commands/index.ts';
import type { EncodeItems } from '../../store/read/index.ts';
import type { Command, Failed, Result } from '../../store/types.ts';
import { invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import type { Query } from '../server/query.ts';
import { requestOptions, writeOptions } from '../server/request-options.ts';

/** Allows for the retry's time in transit, and for differences between the members' clocks. */
const RETRY_MARGIN_MS = 10_000;

export async function propose(
  exchange: Exchange,
  command: Command,
  query: Query,
  body: Buffer | null,
  encode?: EncodeItems,
): Promise<Exclude<Result, Failed>> {
  const { request, response, path } = exchange;
  const { headers } = request;
  const key = headers['idempotency-key'];
  const options =
    key === undefined
      ? requestOptions(query, exchange)
      : writeOptions(
          String(key),
          {
            method: request.method!,
            path,
            query,
            ifMatch: headers['if-match'],
            ifNoneMatch: headers['if-none-match'],
            body,
          },
          exchange,
        );
  assertRetryIsSafe(exchange);
  const isWanted = (): boolean => !response.destroyed;
  const result = await exchange.member.propose(command, { ...options, isWanted, encode });
  if (result.kind === 'Failed') throw refusalOf(result);
  return result;
}

/** A standby copies its source's writes, but not their stored responses, so it would apply such a write again. */
function assertRetryIsSafe({ api, request }: Exchange): void {
  const age = request.headers[RETRY_AGE_HEADER];
  if (age === undefined) return;
  if (!/^\d+$/.test(String(age))) throw invalid(`${RETRY_AGE_HEADER} must be a whole number of milliseconds`);
  if (!wasStandbySince(api.member.replication(), Date.now() - Number(age) - RETRY_MARGIN_MS)) return;
  throw new RequestError(
    'outcome_unknown',
    "an earlier attempt of this write may have been applied by this cluster's source: read the current state before you repeat the write",
  );
}
