/** `GET /v1/history`: the changes to a key or a prefix, with user and time. */
import type { ApiHistory, ApiKeyChange } from '../../../client/api/keys.ts';
import type { Position } from '../../store/engine/index.ts';
import type { KeyChange } from '../../store/history/index.ts';
import { keyValueToJson } from '../json/json.ts';
import { ClientGone, invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import { readOptions, readParameters } from '../server/request-options.ts';
import { keysOfQuery } from './requested-keys.ts';

const parameters: ReadonlySet<string> = new Set([
  'key',
  'key_base64',
  'prefix',
  'prefix_base64',
  'min_revision',
  'max_revision',
  'limit',
  'cursor',
  ...readParameters,
]);
const mostChanges = 1000;
const defaultChanges = 100;
/** Pages are limited by size because every change includes its value. */
const pageBytes = 1 << 20;

export async function history(exchange: Exchange): Promise<void> {
  const { member, response } = exchange;
  const query = exchange.query(parameters);
  const keys = keysOfQuery(query);
  if (keys === null) throw invalid("specify the keys: 'key', or 'prefix' (empty for all keys)");
  const [minRevision, maxRevision] = [query.integer('min_revision', 1), query.integer('max_revision', 1)];
  const limit = query.integer('limit', 1) ?? defaultChanges;
  if (limit > mostChanges) throw invalid(`'limit' is ${limit}; a page has at most ${mostChanges} changes`);
  const page = { from: positionIn(query.text('cursor')), limit, maxBytes: pageBytes };
  const options = readOptions(query, exchange);
  const bounds = { minRevision: minRevision ?? 1, maxRevision: maxRevision ?? Number.POSITIVE_INFINITY };
  const { revision, changes, next } = await (keys.rangeEnd === null && minRevision === null && maxRevision === null
    ? member.perform('history', keys.key, page, options)
    : member.perform('rangeHistory', keys, { ...page, ...bounds }, options));
  if (response.destroyed) throw new ClientGone();
  const reply: ApiHistory = { revision, changes: changes.map(changeToJson) };
  if (next !== null) reply.cursor = `${next.revision}.${next.sub}`;
  exchange.json(200, reply);
}

function changeToJson({ kind, item, user, isLeaseEnd, time }: KeyChange): ApiKeyChange {
  const isPut = kind === 'Put';
  const json: ApiKeyChange = { type: isPut ? 'put' : 'delete', item: keyValueToJson(item, isPut) };
  if (user !== null) json.user = user;
  if (isLeaseEnd) json.lease_ended = true;
  if (time !== null) json[time.isLatest ? 'before' : 'time'] = new Date(time.wallMs).toISOString();
  return json;
}

function positionIn(cursor: string | null): Position | null {
  if (cursor === null) return null;
  const [, revision, sub] = /^(\d{1,15})\.(\d{1,9})$/.exec(cursor) ?? [];
  if (revision === undefined)
    throw invalid("'cursor' is invalid; use the cursor from the previous page of the history");
  return { revision: Number(revision), sub: Number(sub) };
}
