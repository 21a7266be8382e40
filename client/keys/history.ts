/** The types of `Client.history`. */

import type { ApiKeyChange } from '../api/keys.ts';
import { flag, type Kinds, wholeNumber } from '../arguments.ts';
import { type CallOptions, callOptions } from '../calls/caller.ts';
import { type Consistency, getOptions } from '../options.ts';
import { KeyValue } from './key-value.ts';

export type HistoryOptions = CallOptions & {
  readonly consistency?: Consistency | undefined;
  /** The number of changes to fetch per request. */
  readonly limit?: number | undefined;
  /** Whether to yield the changes of all keys that start with the key. */
  readonly prefix?: boolean;
  /** Inclusive bounds for the revisions of the changes. */
  readonly minRevision?: number | undefined;
  readonly maxRevision?: number | undefined;
};

export const historyOptions: Kinds<HistoryOptions> = {
  ...callOptions,
  consistency: getOptions.consistency,
  limit: wholeNumber,
  prefix: flag,
  minRevision: wholeNumber,
  maxRevision: wholeNumber,
};

/** One change of a key, with its user and time if they are known. */
export type KeyChange = Readonly<Omit<ApiKeyChange, 'item'>> & { readonly item: KeyValue };

export function keyChange(change: ApiKeyChange): KeyChange {
  return { ...change, item: KeyValue.fromApi(change.item) };
}
