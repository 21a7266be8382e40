/** Exposes V8's garbage collector. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Runs a full collection, or with `minor` a young-generation collection. */
export type Collector = (options?: { readonly type: 'minor' }) => void;

/**
 * Sets `--expose-gc` only briefly. A process started with that flag takes twice as long to load Node's built-in
 * modules, because V8 rejects code that was compiled with different flags.
 */
export function exposeCollector(): Collector {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as Collector;
  setFlagsFromString('--no-expose-gc');
  return collect;
}
