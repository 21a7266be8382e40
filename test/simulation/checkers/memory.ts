/**
 * Checks the rule of node/store/memory/engine-cache.ts: whatever a member's memory says about a key is that key's state
 * after the last published batch. A client may never read the wrong version, but an entry would, and diverge.
 */
import type { Version } from '../../../node/store/engine/layout/row-values.ts';
import type { Store } from '../../../node/store/store.ts';
import { describeItem } from './expected-responses.ts';
import type { History } from './history.ts';
import { latin, type ModelItem } from './model-store.ts';

/**
 * Compares one key, which is cheap enough for every step. Returns the violation, or null.
 *
 * @param turn the number of earlier checks of this store, which selects the key
 */
export function memoryViolation(store: Store, history: History, turn: number): string | null {
  const { model } = history;
  const key = model.keysEverPut[turn % model.keysEverPut.length];
  const revision = history.revisionAt(store.appliedIndex);
  if (key === undefined || revision === undefined || model.expectsCorruptAlarm) return null;
  const version = store.reads.cachedVersion(key, Buffer.from(key, 'latin1'), 'Request');
  if (version === undefined) return null;
  const item = model.at(key, revision);
  if (version === null || item === null ? version === item : matches(version, item)) return null;
  const describe = (one: Version | ModelItem | null): string =>
    one === null ? `no ${key}` : describeItem(key, { ...one, value: `${one.value}` });
  return `has ${describe(version)} in memory after entry ${store.appliedIndex}, the model at revision ${revision} has ${describe(item)}`;
}

/** Memory may lack the value. */
function matches(version: Version, item: ModelItem): boolean {
  return (
    version.modRevision === item.modRevision &&
    version.createRevision === item.createRevision &&
    version.version === item.version &&
    version.lease === item.lease &&
    (version.value === null || latin(version.value) === item.value)
  );
}
