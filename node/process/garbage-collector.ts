/** Gives access to V8's collector of garbage. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Collects everything, or with `minor` only what is young. */
export type Collector = (options?: { readonly type: 'minor' }) => void;

/**
 * The flag is set for a moment only. A process that is started with it takes twice as long to load Node's own modules:
 * V8 refuses what was compiled under other flags.
 */
export function exposeCollector(): Collector {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as Collector;
  setFlagsFromString('--no-expose-gc');
  return collect;
}
