/**
 * `/v1/kv/KEY`: a single key, with its value as raw bytes and its modification revision as the ETag. This is the API's
 * hottest path.
 */
import { apiHeaders } from '../../../client/api/headers.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { rangeOf } from '../../store/commands/index.ts';
import type { DeleteRange, DeleteRangeResult, Keys, Put, PutResult } from '../../store/types.ts';
import { deleteToJson, parseLeaseId, putToJson } from '../json/json.ts';
import type { Call } from '../server/call.ts';
import { decodePercent } from '../server/percent-encoding.ts';
import type { Query } from '../server/query.ts';
import { readOptions, readParameters, requestParameters } from '../server/request-options.ts';
import {
  conditionalWrite,
  evaluateReadPreconditions,
  outcomeOf,
  type Preconditions,
  preconditions,
} from './preconditions.ts';
import { propose } from './propose.ts';
import { keysParameters, oneKey } from './requested-keys.ts';

export const keyPathPrefix = '/v1/kv/';
export const keyRoute = '/v1/kv/:key';
const keyMethods = 'GET, HEAD, PUT, DELETE';

const getParameters = ['revision', ...readParameters];
const putParameters = ['lease', 'prev', ...requestParameters];
const deleteParameters = ['prev', ...requestParameters];

type Verb = 'get' | 'put' | 'delete';

const inPath: Readonly<Record<Verb, ReadonlySet<string>>> = {
  get: new Set(getParameters),
  put: new Set(putParameters),
  delete: new Set(deleteParameters),
};

/** Parameters of `/v1/kv?key=KEY`. This form exists for keys such as `..` that cannot appear in a path. */
export const inQuery: Readonly<Record<Verb, ReadonlySet<string>>> = {
  get: new Set([...getParameters, ...keysParameters]),
  put: new Set([...putParameters, ...keysParameters]),
  delete: new Set([...deleteParameters, ...keysParameters]),
};

export async function serveKeyInPath(call: Call): Promise<void> {
  try {
    call.admit();
    const keys = oneKey(decodePercent(call.path.slice(keyPathPrefix.length), 'the key in the path'));
    switch (call.request.method) {
      case 'GET':
      case 'HEAD':
        await getKey(call, keys, call.query(inPath.get));
        break;
      case 'PUT':
        await putKey(call, keys, call.query(inPath.put));
        break;
      case 'DELETE':
        await deleteKey(call, keys, call.query(inPath.delete));
        break;
      default:
        call.refuse('method_not_allowed', `a key supports the methods ${keyMethods}`, {}, ['Allow', keyMethods]);
    }
  } catch (error) {
    await call.failExplained(error);
  }
}

/** @param query the request's query, which may contain the parameters in `inQuery` */
export async function getKey(call: Call, keys: Keys, query: Query): Promise<void> {
  const revision = query.integer('revision', 1) ?? 0;
  const conditions = preconditions(call.request.headers, 'Read');
  const { items, revision: storeRevision } = await call.member.perform(
    'range',
    rangeOf(keys, revision),
    readOptions(query, call),
  );
  const item = items[0];
  // Check for a missing key first: preconditions are ignored if the request would fail without them (RFC 9110, section
  // 13.2.1).
  if (item === undefined) {
    const when = revision === 0 ? '' : ` at revision ${revision}`;
    return call.refuse('key_not_found', `the key does not exist${when}`, { revision: storeRevision });
  }
  const verdict = conditions === null ? 'Send' : evaluateReadPreconditions(conditions, item.modRevision);
  if (verdict === 'Failed') return refusePrecondition(call, item.modRevision);
  const headers = [
    'ETag',
    `"${item.modRevision}"`,
    apiHeaders.revision,
    String(storeRevision),
    apiHeaders.createRevision,
    String(item.createRevision),
    apiHeaders.version,
    String(item.version),
  ];
  if (item.lease !== 0n) headers.push(apiHeaders.lease, String(item.lease));
  if (verdict === 'NotModified') return call.sendEmpty(304, headers);
  headers.push('Content-Type', 'application/octet-stream');
  call.send(200, headers, item.value);
}

export async function putKey(call: Call, { key }: Keys, query: Query): Promise<void> {
  const lease = query.has('lease') ? parseLeaseId(query.text('lease'), "the parameter 'lease'") : 0n;
  const returnPrevious = query.flag('prev', false);
  const conditions = preconditions(call.request.headers, 'Write');
  const value = await call.readBody(call.api.limits.maxRequestBytes);
  const put: Put = { kind: 'Put', key, value, lease, returnPrevious };
  const result = await write(call, put, conditions, query, value);
  if (result === null) return;
  if (result.kind !== 'Put') throw new Error(`unexpected result ${result.kind} for a put`);
  const headers = ['ETag', `"${result.revision}"`, 'Content-Type', 'application/json'];
  call.send(
    200,
    headers,
    result.previous === null ? `{"revision":${result.revision}}` : JSON.stringify(putToJson(result)),
  );
}

export async function deleteKey(call: Call, keys: Keys, query: Query): Promise<void> {
  const command: DeleteRange = { kind: 'DeleteRange', ...keys, returnPrevious: query.flag('prev', false) };
  const result = await write(call, command, preconditions(call.request.headers, 'Write'), query, null);
  if (result === null) return;
  if (result.kind !== 'DeleteRange') throw new Error(`unexpected result ${result.kind} for a delete`);
  call.pagedJson(deleteToJson(result, command.returnPrevious));
}

/** @returns null if a precondition failed, in which case the response has been sent */
async function write(
  call: Call,
  command: Put | DeleteRange,
  conditions: Preconditions | null,
  query: Query,
  body: Buffer | null,
): Promise<PutResult | DeleteRangeResult | null> {
  if (conditions === null) {
    const result = await propose(call, command, query, body);
    if (result.kind === 'Put' || result.kind === 'DeleteRange') return result;
    throw new Error(`unexpected result ${result.kind} for ${command.kind}`);
  }
  const result = await propose(call, conditionalWrite(conditions, command), query, body);
  if (result.kind !== 'Txn') throw new Error(`unexpected result ${result.kind} for a transaction`);
  const outcome = outcomeOf(result);
  if (typeof outcome !== 'number') return outcome;
  // The response includes the current revision, for the caller's next attempt.
  refusePrecondition(call, outcome);
  return null;
}

function refusePrecondition(call: Call, revision: number): void {
  const present = revision === 0 ? 'the key does not exist' : `the key is at revision ${revision}`;
  const { code, message, detail } = new RequestError('precondition_failed', `the condition is not met: ${present}`, {
    revision,
  });
  call.refuse(code, message, detail, revision === 0 ? [] : ['ETag', `"${revision}"`]);
}
