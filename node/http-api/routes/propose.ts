/** Proposes a command with the request's options, and throws if the store rejects it. */

import { refusalOf } from '../../server/store-errors.ts';
import type { EncodeItems } from '../../store/reads/encoded-pages.ts';
import type { Command, Failed, Result } from '../../store/types.ts';
import type { Exchange } from '../server/exchange.ts';
import type { Query } from '../server/query.ts';
import { requestOptions, writeOptions } from '../server/request-options.ts';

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
  const isWanted = (): boolean => !response.destroyed;
  const result = await exchange.member.propose(command, { ...options, isWanted, encode });
  if (result.kind === 'Failed') throw refusalOf(result);
  return result;
}
