/** `POST /v1/txn`: evaluates conditions, then atomically executes one of two operation lists. */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { LimitError } from '../../admission/limit-error.ts';
import { refusalOf } from '../../server/errors/store-errors.ts';
import { encodeWriteResult } from '../../server/reads/paced-encoding.ts';
import { validate } from '../../store/apply/index.ts';
import { isReadOnly, rangeOf } from '../../store/commands/index.ts';
import { countSteps, DEFAULT_TXN_OPERATIONS, decodedTxnBytes } from '../../store/commands/txn-size.ts';
import { keysWithPrefix } from '../../store/keys/index.ts';
import type { Compare, Failed, Keys, Result, Txn, TxnOperation } from '../../store/types.ts';
import { itemsToJson, parseLeaseId, txnToJson } from '../json/json.ts';
import { type JsonObject, objectOf } from '../json/json-object.ts';
import { readJson } from '../server/body.ts';
import type { Call } from '../server/call.ts';
import { invalid } from '../server/errors.ts';
import type { ApiLimits } from '../server/limits.ts';
import type { Query } from '../server/query.ts';
import { requestOptions, requestParameters } from '../server/request-options.ts';
import { decodeIncrement } from './increment.ts';
import { propose } from './propose.ts';
import { oneKey } from './requested-keys.ts';

const maxNesting = 8;

const txnParameters: ReadonlySet<string> = new Set(requestParameters);

export async function txn(call: Call): Promise<void> {
  const query = call.query(txnParameters);
  const decode = (json: unknown): Txn => decodeTxn(objectOf(json, 'body'), call.api.limits);
  const { body, decoded: command } = await readJson(call, decode);
  call.clientRequest.hold(decodedTxnBytes(command));
  const result = await proposeOrRead(call, command, query, body);
  if (result.kind !== 'Txn') throw new Error(`unexpected result ${result.kind} for a transaction`);
  call.pagedJson(txnToJson(result, command));
}

/** A read-only transaction ignores its idempotency key: a repeated read is harmless, and its stored response is not. */
async function proposeOrRead(call: Call, command: Txn, query: Query, body: Buffer): Promise<Exclude<Result, Failed>> {
  const { api } = call;
  // `decodeTxn` has already enforced the configured limit. `validate` counts operations differently, as etcd does, so a
  // low limit could make it reject a transaction that `decodeTxn` accepted. Give it at least the default limit.
  const refusal = validate(command, Math.max(DEFAULT_TXN_OPERATIONS, api.limits.maxTxnOperations));
  if (refusal !== null) throw refusalOf(refusal);
  if (!isReadOnly(command)) {
    const written = await propose(call, command, query, body, itemsToJson);
    return written.kind === 'Txn' ? encodeWriteResult(written, command, call.clientRequest, itemsToJson) : written;
  }
  const result = await call.member.perform('read', command, {
    ...requestOptions(query, call),
    consistency: 'linearizable',
    needsPrimary: call.needsPrimary,
    encode: itemsToJson,
    maxHeldBytes: call.maxHeldBytes,
  });
  if (result.kind === 'Failed') throw refusalOf(result);
  return result;
}

export function decodeTxn(json: JsonObject, limits: Pick<ApiLimits, 'maxRequestBytes' | 'maxTxnOperations'>): Txn {
  const { maxRequestBytes: maxBytes } = limits;
  const decoder = new TxnDecoder(limits.maxTxnOperations);
  const command = decoder.txn(json, 'body', 0);
  if (decoder.bytes > maxBytes) {
    throw new RequestError(
      'too_large',
      `the transaction has ${decoder.bytes} bytes of keys and values; the limit is ${maxBytes}`,
    );
  }
  return command;
}

class TxnDecoder {
  bytes = 0;
  readonly #maxOperations: number;

  constructor(maxOperations: number) {
    this.#maxOperations = maxOperations;
  }

  txn(json: JsonObject, at: string, depth: number): Txn {
    if (depth > maxNesting) throw invalid(`transactions are nested more than ${maxNesting} levels deep`);
    json.allow(at, ['if', 'then', 'else']);
    const conditions = json.array('if', at);
    this.#assertAllowed(conditions.length, at, 'if');
    return {
      kind: 'Txn',
      compares: conditions.map((one, index) =>
        this.#compare(objectOf(one, `${at}.if[${index}]`), `${at}.if[${index}]`),
      ),
      success: this.#branch(json, 'then', at, depth),
      failure: this.#branch(json, 'else', at, depth),
    };
  }

  #branch(json: JsonObject, name: 'then' | 'else', at: string, depth: number): TxnOperation[] {
    const entries = json.array(name, at);
    // A list that is too long must not be decoded, because that needs more memory than its JSON.
    this.#assertAllowed(entries.length, at, name);
    const operations = entries.map((one, index) => {
      const where = `${at}.${name}[${index}]`;
      return this.#operation(objectOf(one, where), where, depth);
    });
    this.#assertAllowed(countSteps(operations), at, name);
    return operations;
  }

  #assertAllowed(count: number, at: string, name: string): void {
    if (count <= this.#maxOperations) return;
    throw new LimitError(
      'invalid_request',
      `${at}.${name} has ${count} entries, including nested ones; the limit is ${this.#maxOperations}`,
      'request_size',
    );
  }

  #operation(json: JsonObject, at: string, depth: number): TxnOperation {
    const kinds = ['put', 'delete', 'get', 'txn', 'increment'] as const;
    json.allow(at, kinds);
    const given = kinds.filter((kind) => json.has(kind));
    const kind = given[0];
    if (kind === undefined || given.length > 1) throw invalid(`${at} must contain exactly one of ${kinds.join(', ')}`);
    const inner = `${at}.${kind}`;
    const body = objectOf(json.get(kind), inner);
    switch (kind) {
      case 'put': {
        body.allow(inner, ['key', 'key_base64', 'value', 'value_base64', 'lease', 'prev']);
        const { key } = oneKey(this.#bytes(body, 'key', inner) ?? missing(inner, 'key'));
        const value = this.#bytes(body, 'value', inner) ?? missing(inner, 'value');
        const lease = body.has('lease') ? parseLeaseId(body.get('lease'), `${inner}.lease`) : 0n;
        const returnPrevious = body.boolean('prev', inner);
        return { kind: 'Put', key, value, lease, returnPrevious };
      }
      case 'increment': {
        const increment = decodeIncrement(body, inner);
        this.bytes += increment.key.length;
        return increment;
      }
      case 'delete':
        body.allow(inner, [...keysFields, 'prev']);
        // A script with an empty variable must not wipe the store.
        if (body.boolean('prefix', inner) && body.bytes('key', inner)?.length === 0)
          throw invalid(`${inner}: an empty prefix would delete every key; to do that, use DELETE /v1/kv?all=true`);
        return { kind: 'DeleteRange', ...this.#keys(body, inner), returnPrevious: body.boolean('prev', inner) };
      case 'get':
        body.allow(inner, [...keysFields, 'revision', 'limit', 'keys_only', 'count_only']);
        return {
          ...rangeOf(this.#keys(body, inner)),
          revision: body.count('revision', inner) ?? 0,
          limit: body.count('limit', inner) || null,
          keysOnly: body.boolean('keys_only', inner),
          countOnly: body.boolean('count_only', inner),
        };
      case 'txn':
        return this.txn(body, inner, depth + 1);
    }
  }

  #compare(json: JsonObject, at: string): Compare {
    json.allow(at, [...keysFields, 'comparison', ...targets, 'value_base64']);
    const keys = this.#keys(json, at);
    const given = targets.filter((target) => json.has(target) || (target === 'value' && json.has('value_base64')));
    const target = given[0];
    if (target === undefined || given.length > 1)
      throw invalid(`${at} must compare exactly one of ${targets.join(', ')}`);
    if (target === 'exists') {
      if (json.has('comparison')) throw invalid(`${at}: 'exists' cannot be combined with 'comparison'`);
      return { ...keys, comparison: json.boolean('exists', at) ? 'NotEqual' : 'Equal', target: 'Create', number: 0 };
    }
    const comparison = comparisons.get(json.has('comparison') ? json.get('comparison') : '=');
    if (comparison === undefined) throw invalid(`${at}.comparison must be one of ${[...comparisons.keys()].join(' ')}`);
    if (target === 'value') {
      return { ...keys, comparison, target: 'Value', value: this.#bytes(json, 'value', at) ?? missing(at, 'value') };
    }
    if (target === 'lease') {
      const lease = json.get('lease') === '0' ? 0n : parseLeaseId(json.get('lease'), `${at}.lease`);
      return { ...keys, comparison, target: 'Lease', lease };
    }
    return {
      ...keys,
      comparison,
      target: numberTargets[target],
      number: json.count(target, at) ?? missing(at, target),
    };
  }

  #keys(json: JsonObject, at: string): Keys {
    const key = this.#bytes(json, 'key', at) ?? missing(at, 'key');
    const rangeEnd = this.#bytes(json, 'range_end', at);
    const isPrefix = json.boolean('prefix', at);
    if (isPrefix) {
      if (rangeEnd !== null) throw invalid(`${at}: specify 'range_end' or 'prefix', not both`);
      return keysWithPrefix(key);
    }
    const one = oneKey(key);
    if (rangeEnd === null) return one;
    if (rangeEnd.length === 0) throw invalid(`${at}.range_end is empty; omit it for a single key`);
    return { key, rangeEnd };
  }

  #bytes(json: JsonObject, name: string, at: string): Buffer | null {
    const bytes = json.bytes(name, at);
    this.bytes += bytes?.length ?? 0;
    return bytes;
  }
}

const keysFields = ['key', 'key_base64', 'range_end', 'range_end_base64', 'prefix'] as const;
const targets = ['value', 'create_revision', 'mod_revision', 'version', 'lease', 'exists'] as const;
const numberTargets = { create_revision: 'Create', mod_revision: 'Mod', version: 'Version' } as const;
const comparisons: ReadonlyMap<unknown, Compare['comparison']> = new Map([
  ['=', 'Equal'],
  ['!=', 'NotEqual'],
  ['>', 'Greater'],
  ['<', 'Less'],
] as const);

function missing(at: string, name: string): never {
  throw invalid(`${at}.${name} is missing`);
}
