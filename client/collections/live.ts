/** Keeps a map of a collection's validated values current, on top of `Client.follow`. */
import { abortSignal, callback, checkArgument, checkOptions, type Kinds } from '../arguments.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { reportError } from '../report-error.ts';
import { waitFor, waitMs } from '../wait.ts';
import { type ChangedKeys, OBSERVER, type ObservedFollowOptions } from '../watches/follow.ts';
import { ChangeNotifier } from './change-notifier.ts';
import { type LiveStatus, StatusTracker } from './live-status.ts';
import type { Schema } from './schema.ts';
import { decodeValue, nameWithin } from './values.ts';

export type LiveOptions<Value> = {
  /** Stops the updates without an error. Before the first read has finished, `live` rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called after the map has changed, with the names that were set or deleted. It is not called for the first read.
   *
   * Asynchronous calls can overlap. If one finishes after a later one, it is called once more when none is running, with
   * empty `changedNames`. So the last call to finish has seen the newest values.
   */
  readonly onChange?: ((values: ReadonlyMap<string, Value>, changedNames: ReadonlySet<string>) => unknown) | undefined;
  /** Called with false when an outage begins, and with true when it ends. See `LiveStatus.isConnected`. */
  readonly onConnectionChange?: ((isConnected: boolean) => unknown) | undefined;
  /**
   * Receives these errors, but no outage:
   *
   * - `invalid_value`: a stored value is invalid. The map keeps the last valid value of that name, if it has one.
   * - `callback_failed`: `onChange` or `onConnectionChange` has thrown the error's `cause`.
   * - Any other code, such as `unauthenticated`: the updates have ended, and the map keeps its last state.
   */
  readonly onError: (error: QuorateError) => unknown;
};

export type LiveMap<Value> = ReadonlyMap<string, Value> & { readonly status: LiveStatus };

const liveOptions: Kinds<LiveOptions<unknown>> = {
  signal: abortSignal,
  onChange: callback,
  onConnectionChange: callback,
  onError: callback,
};

/** How many values are validated at once, and without letting other work run. */
const BATCH_SIZE = 256;

type Items = ReadonlyMap<string, KeyValue>;

/** The effects of one revision. They are collected first, so that the map never shows a part of them. */
export type Changes<Value> = {
  readonly values: Map<string, Value>;
  readonly deletedNames: string[];
  readonly errors: QuorateError[];
  /** Null unless all stored values are valid at this revision, including the unchanged ones. */
  readonly validRevision: number | null;
};

export async function startLive<Value>(
  client: Client,
  prefix: string,
  schema: Schema<unknown, Value>,
  options: LiveOptions<Value>,
): Promise<LiveMap<Value>> {
  checkLiveOptions(options);
  return keepLive(prefix, (tracker) => readChanges(client, prefix, schema, options.signal, tracker), options);
}

export function checkLiveOptions(options: Pick<LiveOptions<unknown>, 'signal' | 'onError'>, others: Kinds = {}): void {
  checkArgument("the option 'onError'", options?.onError, callback);
  checkOptions(options, { ...liveOptions, ...others });
}

/**
 * Applies the first changes to a map, and returns it. The later ones are applied in the background.
 * @param subject the key or prefix, for error messages
 */
export async function keepLive<Value>(
  subject: string,
  read: (tracker: StatusTracker) => AsyncGenerator<Changes<Value>, void, void>,
  { signal, onChange, onConnectionChange, onError }: LiveOptions<Value>,
): Promise<LiveMap<Value>> {
  const runCallback = async (name: string, run: () => unknown): Promise<void> => {
    try {
      if (!signal?.aborted) await run();
    } catch (cause) {
      const message = `${name} of '${subject}' has thrown; see the cause`;
      reportError(onError, new QuorateError('callback_failed', message, { cause }));
    }
  };
  const tracker = new StatusTracker(
    (isConnected) => void runCallback('onConnectionChange', () => onConnectionChange?.(isConnected)),
  );
  const values = new Map<string, Value>();
  // The property is not enumerable, so the map still equals a plain one.
  const live = Object.defineProperty(values, 'status', { get: () => tracker.status }) as unknown as LiveMap<Value>;
  const revisions = read(tracker);

  const applyNext = async (): Promise<ReadonlySet<string> | null> => {
    const { value: changes } = await revisions.next();
    if (changes === undefined || signal?.aborted) return null;
    const changedNames = new Set(changes.values.keys());
    for (const [name, value] of changes.values) values.set(name, value);
    for (const name of changes.deletedNames) if (values.delete(name)) changedNames.add(name);
    tracker.recordApplied(changes.validRevision);
    for (const error of changes.errors) reportError(onError, error);
    return changedNames;
  };
  const notifier = new ChangeNotifier((names) => runCallback('onChange', () => onChange?.(values, names)), signal);
  const keepCurrent = async (): Promise<void> => {
    try {
      for (let names = await applyNext(); names !== null; names = await applyNext())
        if (names.size > 0) void notifier.notify(names);
    } catch (error) {
      tracker.end();
      if (!signal?.aborted) reportError(onError, error);
    } finally {
      tracker.end();
      await revisions.return();
    }
  };

  if ((await applyNext()) === null) {
    await revisions.return();
    signal?.throwIfAborted();
  }
  void keepCurrent();
  return live;
}

/** Yields the changes of the first read, and then those of each revision. */
async function* readChanges<Value>(
  client: Client,
  prefix: string,
  schema: Schema<unknown, Value>,
  signal: AbortSignal | undefined,
  tracker: StatusTracker,
): AsyncGenerator<Changes<Value>, void, void> {
  const known = new Map<string, KeyValue>();
  const invalidKeys = new Set<string>();
  let revision = 0;
  let changedKeys: ChangedKeys = 'Unknown';
  const options: ObservedFollowOptions = {
    signal,
    [OBSERVER]: {
      onState: (atRevision, keys) => {
        revision = atRevision;
        changedKeys = keys;
      },
      onStreaming: (isStreaming) => tracker.recordStreaming(isStreaming),
    },
  };
  for await (const items of client.follow({ ...options, prefix })) {
    const keys = changedKeys === 'Unknown' ? findChangedKeys(known, items) : changedKeys;
    const changes: Omit<Changes<Value>, 'validRevision'> = { values: new Map(), deletedNames: [], errors: [] };
    const collect = async (key: string): Promise<void> => {
      invalidKeys.delete(key);
      const item = items.get(key);
      const name = item === undefined ? null : nameWithin(prefix, item);
      if (item === undefined || name === null) {
        if (known.delete(key)) changes.deletedNames.push(key.slice(prefix.length));
        return;
      }
      known.set(key, item);
      try {
        changes.values.set(name, await decodeValue(schema, item));
      } catch (error) {
        invalidKeys.add(key);
        changes.errors.push(error as QuorateError);
      }
    };
    for (let at = 0; at < keys.length; at += BATCH_SIZE) {
      if (at > 0) await waitMs(0, signal);
      await waitForSchema(Promise.all(keys.slice(at, at + BATCH_SIZE).map(collect)), signal);
    }
    yield { ...changes, validRevision: invalidKeys.size === 0 ? revision : null };
  }
}

/** A schema can be asynchronous, and may never finish. The signal still ends the wait. */
export async function waitForSchema(validation: Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
  await waitFor(validation, Number.POSITIVE_INFINITY, () => new Error('the schema did not finish'), signal);
}

/** Compares a new read with the known items, so that an unchanged value is neither validated nor reported again. */
function findChangedKeys(known: Items, items: Items): string[] {
  const keys = [...known.keys()].filter((key) => !items.has(key));
  for (const [key, { modRevision, value }] of items) {
    const old = known.get(key);
    // After a restore, the same revision can have another value.
    if (old?.modRevision !== modRevision || old.value !== value) keys.push(key);
  }
  return keys;
}
