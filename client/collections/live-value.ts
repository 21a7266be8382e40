/** Keeps the validated JSON value of one key current. */
import { checkArgument, text } from '../arguments.ts';
import type { Client } from '../client.ts';
import { InvalidValueError, type QuorateError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { type Changes, checkLiveOptions, keepLive, type LiveOptions, waitForSchema } from './live.ts';
import { type Schema, standardSchema } from './schema.ts';
import { decodeValue } from './values.ts';

export type LiveValue<Value> = {
  /** The last valid value. A change replaces it as a whole. */
  readonly current: Value;
};

export type LiveValueOptions<Value> = Pick<LiveOptions<Value>, 'signal' | 'onError'> & {
  /**
   * Called after the value has changed, but not for the first read. As in a live collection, asynchronous calls can
   * overlap, and the last one to finish has seen the newest value.
   */
  readonly onChange?: ((value: Value) => unknown) | undefined;
};

/**
 * Reads the JSON value of a key, and keeps it current. If the key is later deleted or gets an invalid value, `onError`
 * receives `invalid_value`, and the last valid value stays. It keeps the process alive until it ends.
 *
 *     const settings = await liveValue(client, 'shop/settings', Settings, { onError: console.error });
 *
 * @param schema any Standard Schema, such as one of Zod or Valibot
 * @throws {InvalidValueError} if the first read finds no valid value
 */
export async function liveValue<Value>(
  client: Client,
  key: string,
  schema: Schema<unknown, Value>,
  options: LiveValueOptions<Value>,
): Promise<LiveValue<Value>> {
  checkArgument('the key', key, text);
  checkArgument('the schema', schema, standardSchema);
  checkLiveOptions(options);
  const { signal, onChange, onError } = options;
  const values = await keepLive(key, readChanges(client, key, schema, signal), {
    signal,
    onError,
    onChange: (changed) => onChange?.(changed.get(key) as Value),
  });
  return {
    get current() {
      return values.get(key) as Value;
    },
  };
}

async function* readChanges<Value>(
  client: Client,
  key: string,
  schema: Schema<unknown, Value>,
  signal: AbortSignal | undefined,
): AsyncGenerator<Changes<Value>, void, void> {
  const decode = async (item: KeyValue | null): Promise<Value> => {
    if (item === null) throw new InvalidValueError(key, 'is missing, because the key does not exist');
    return decodeValue(schema, item);
  };
  let previous: { readonly text: string | undefined } | null = null;
  for await (const item of client.follow({ key, signal })) {
    // After a compaction or a restore, `follow` yields an unchanged key again.
    if (previous !== null && previous.text === item?.value) continue;
    const changes: Changes<Value> = { values: new Map(), deletedNames: [], errors: [] };
    const decoding = decode(item).then(
      (value) => changes.values.set(key, value),
      (error: QuorateError) => changes.errors.push(error),
    );
    await waitForSchema(decoding, signal);
    const [error] = changes.errors;
    if (previous === null && error !== undefined) throw error;
    previous = { text: item?.value };
    yield changes;
  }
}
