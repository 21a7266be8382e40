/** Typed JSON values under a prefix, validated on every write and read. */
import { callback, checkArgument, checkOptions, type Kind, text } from '../arguments.ts';
import { Deadline } from '../calls/deadline.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { checkListOptions, DEFAULT_PAGE_ITEMS } from '../keys/reads.ts';
import type { DeleteResponse, PutResponse } from '../keys/transaction.ts';
import {
  type DeleteOptions,
  type GetOptions,
  getOptions,
  type ItemLimits,
  type PutOptions,
  putOptions,
  type UpdateOptions,
} from '../options.ts';
import { type LiveMap, type LiveOptions, startLive } from './live.ts';
import { type Schema, standardSchema } from './schema.ts';
import { decodeValue, encodeValue, nameWithin } from './values.ts';

/**
 * Writes take the schema's input type, and reads return its output type. A name is a key without the prefix. A value
 * that is not JSON or does not match the schema causes an `InvalidValueError`.
 */
export type Collection<Input, Output = Input> = {
  /** Returns null if the name does not exist. */
  get(name: string, options?: GetOptions): Promise<Output | null>;
  /** Validates the value as it will be read back from JSON, and then stores it. */
  put(name: string, value: Input, options?: PutOptions): Promise<PutResponse>;
  /**
   * Like `Client.update`. `change` receives the stored value without the schema's defaults and transforms, or null. It
   * returns the new value, or `undefined` to leave the key unchanged.
   *
   * @returns the value after the update
   */
  update(
    name: string,
    change: (value: Input | null, item: KeyValue | null) => Input | undefined | Promise<Input | undefined>,
    options?: UpdateOptions,
  ): Promise<Output | null>;
  delete(name: string, options?: DeleteOptions): Promise<DeleteResponse>;
  /** Yields the names and values of one revision, in key order. */
  entries(options?: GetOptions & ItemLimits): AsyncGenerator<[string, Output], void, void>;
  /**
   * Reads all values, and returns a map that stays current. Like `Client.follow`, it continues through failures once it
   * has started. It keeps the process alive until it ends.
   */
  live(options: LiveOptions<Output>): Promise<LiveMap<Output>>;
};

const prefixKind: Kind = {
  isMet: (value) => typeof value === 'string' && value.endsWith('/'),
  wanted: "text that ends in '/', such as 'flags/'",
};

/**
 * Returns the collection under `prefix`. It sends no request.
 *
 *     const flags = collection(client, 'flags/', z.object({ enabled: z.boolean() }));
 *
 * @param schema any Standard Schema, such as one of Zod or Valibot
 * @throws {QuorateError} `invalid_request` if the prefix does not end in `/`
 */
export function collection<Input, Output>(
  client: Client,
  prefix: string,
  schema: Schema<Input, Output>,
): Collection<Input, Output> {
  checkArgument('the prefix', prefix, prefixKind);
  checkArgument('the schema', schema, standardSchema);
  const keyOf = (name: string): string => {
    checkArgument('the name', name, text);
    if (name === '') throw new QuorateError('invalid_request', `a name in '${prefix}' must not be empty`);
    return prefix + name;
  };
  // A schema can be asynchronous, so a call's limits also apply to it.
  const decode = (item: KeyValue, deadline: Deadline) =>
    deadline.run(
      () => decodeValue(schema, item),
      () => validationTimeout(item.key),
    );
  const encode = (key: string, input: Input, deadline: Deadline) =>
    deadline.run(
      () => encodeValue(schema, key, input),
      () => validationTimeout(key),
    );
  return {
    async get(name, options = {}) {
      const deadline = new Deadline(options);
      const item = await client.get(keyOf(name), options);
      return item === null ? null : decode(item, deadline);
    },
    async put(name, value, options = {}) {
      const key = keyOf(name);
      checkOptions(options, putOptions);
      const deadline = new Deadline(options);
      const encoded = await encode(key, value, deadline);
      // A put without time for its response would leave the outcome unknown.
      if (deadline.remainingMs === 0) throw validationTimeout(key);
      return client.put(key, encoded.text, { ...options, ...deadline.limits });
    },
    async update(name, change, options = {}) {
      const key = keyOf(name);
      checkArgument('the change', change, callback);
      const deadline = new Deadline(options);
      let result: Output | null = null;
      const changeText = async (_: unknown, item: KeyValue | null): Promise<string | undefined> => {
        result = item === null ? null : await decode(item, deadline);
        const input = await change(item === null ? null : (JSON.parse(item.value) as Input), item);
        if (input === undefined) return undefined;
        const encoded = await encode(key, input, deadline);
        result = encoded.output;
        return encoded.text;
      };
      await client.update(key, changeText, options);
      return result;
    },
    delete: async (name, options) => client.delete(keyOf(name), options),
    async *entries(options = {}) {
      checkListOptions(options, getOptions);
      // Keys that are not values do not count, so `first` cannot be left to the range.
      const { first = Number.POSITIVE_INFINITY, ...rest } = options;
      if (first === 0) return;
      const pageSize = options.pageSize ?? (first < DEFAULT_PAGE_ITEMS ? first : undefined);
      let count = 0;
      for await (const item of client.range({ ...rest, pageSize, prefix })) {
        const name = nameWithin(prefix, item);
        if (name === null) continue;
        yield [name, await decode(item, new Deadline(options))];
        if (++count === first) return;
      }
    },
    live: (options) => startLive(client, prefix, schema, options),
  };
}

function validationTimeout(key: string): QuorateError {
  return new QuorateError('timeout', `the schema did not finish validating '${key}' within the call's timeoutMs`);
}
