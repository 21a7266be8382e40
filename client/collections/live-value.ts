/** Keeps the validated JSON value of one key current. */
import { checkArgument, type Kind, text } from '../arguments.ts';
import type { Client } from '../client.ts';
import { InvalidValueError, type QuorateError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { followKey, type KeyState } from './follow-key.ts';
import { type Changes, checkLiveOptions, keepLive, type LiveOptions, waitForSchema } from './live.ts';
import type { LiveStatus } from './live-status.ts';
import { type Schema, standardSchema } from './schema.ts';
import { decodeValue } from './values.ts';

export type LiveValue<Value> = {
  /** The last valid value, or the fallback until there is one. A change replaces it as a whole. */
  readonly current: Value;
  readonly status: LiveStatus;
};

export type LiveValueOptions<Value> = Omit<LiveOptions<Value>, 'onChange'> & {
  /**
   * The value to start with if the cluster is unavailable or the key does not exist. It is not validated. An invalid
   * value, a wrong password and a wrong certificate are still errors.
   */
  readonly fallback?: NoInfer<Value> | undefined;
  /**
   * Called after the value has changed, but not for the first read. As in a live collection, asynchronous calls can
   * overlap, and the last one to finish has seen the newest value.
   */
  readonly onChange?: ((value: Value) => unknown) | undefined;
};

const anyValue: Kind = { isMet: () => true, wanted: 'any value' };

/**
 * Reads the JSON value of a key, and keeps it current. If the key is later deleted or gets an invalid value, `onError`
 * receives `invalid_value`, and the last valid value stays. It keeps the process alive until it ends.
 *
 *     const settings = await liveValue(client, 'shop/settings', Settings, { onError: console.error });
 *
 * @param schema any Standard Schema, such as one of Zod or Valibot
 * @throws {InvalidValueError} if the first read finds an invalid value, or no key and there is no fallback
 */
export async function liveValue<Value>(
  client: Client,
  key: string,
  schema: Schema<unknown, Value>,
  options: LiveValueOptions<Value>,
): Promise<LiveValue<Value>> {
  checkArgument('the key', key, text);
  checkArgument('the schema', schema, standardSchema);
  checkLiveOptions(options, { fallback: anyValue });
  const { signal, fallback, onChange, onConnectionChange, onError } = options;
  const following = { key, signal, outlastsFirstOutage: fallback !== undefined };
  const values = await keepLive<Value>(
    key,
    (tracker) => readChanges(followKey(client, following, tracker), key, schema, options),
    { signal, onConnectionChange, onError, onChange: (changed) => onChange?.(changed.get(key) as Value) },
  );
  return {
    get current() {
      return (values.has(key) ? values.get(key) : fallback) as Value;
    },
    get status() {
      return values.status;
    },
  };
}

async function* readChanges<Value>(
  states: AsyncIterable<KeyState | 'Unavailable'>,
  key: string,
  schema: Schema<unknown, Value>,
  { signal, fallback }: LiveValueOptions<Value>,
): AsyncGenerator<Changes<Value>, void, void> {
  const decode = async (item: KeyValue | null): Promise<Value> => {
    if (item === null) throw new InvalidValueError(key, 'is missing, because the key does not exist');
    return decodeValue(schema, item);
  };
  let hasStarted = false;
  let usesFallback = fallback !== undefined;
  let previous = null as { readonly text: string | undefined; readonly isValid: boolean } | null;
  for await (const state of states) {
    const changes: Omit<Changes<Value>, 'validRevision'> = { values: new Map(), deletedNames: [], errors: [] };
    if (state === 'Unavailable' || (state.item === null && usesFallback)) previous = null;
    // After a compaction or a restore, `follow` yields an unchanged key again.
    else if (previous === null || previous.text !== state.item?.value) {
      const decoding = decode(state.item).then(
        (value) => changes.values.set(key, value),
        (error: QuorateError) => changes.errors.push(error),
      );
      await waitForSchema(decoding, signal);
      const [error] = changes.errors;
      if (!hasStarted && error !== undefined) throw error;
      previous = { text: state.item?.value, isValid: error === undefined };
      usesFallback &&= error !== undefined;
    }
    hasStarted = true;
    yield { ...changes, validRevision: state !== 'Unavailable' && previous?.isValid ? state.revision : null };
  }
}
