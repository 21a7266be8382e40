/**
 * Frees the chunks of a snapshot while they are young. They lie outside V8's heap and hardly fill its young generation, so V8
 * would free them by collecting the whole heap, several times a second: that costs as much as all the rest of a transfer.
 */
import type { Observer } from '../server/observer.ts';
import { type Collector, exposeCollector } from './collector.ts';

/** More than is on its way at once, so that no chunk lives through two collections and becomes old. */
const BYTES_PER_COLLECTION = 4 * 1024 * 1024;

/** The same observer, which also collects as chunks are sent or received. */
export function collectingChunks(observer: Observer): Observer {
  let collect: Collector | null = null;
  let uncollectedBytes = 0;
  return {
    ...observer,
    snapshotBytes: (direction, bytes) => {
      observer.snapshotBytes(direction, bytes);
      uncollectedBytes += bytes;
      if (uncollectedBytes < BYTES_PER_COLLECTION) return;
      uncollectedBytes = 0;
      collect ??= exposeCollector();
      collect({ type: 'minor' });
    },
  };
}
