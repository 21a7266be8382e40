/**
 * Draws the store's thresholds. As in FoundationDB's simulation, most are far below their production values, so that a
 * few keys reach the paths for large data.
 */
import { THRESHOLDS, type Thresholds } from '../../../node/store/engine/thresholds.ts';
import type { Random } from '../random.ts';

/** The thresholds of one process. The replicated state must not depend on them. */
export type LocalThresholds = Omit<Thresholds, 'maxResultBytes'> & {
  readonly watcherQueueBytes: number;
  /** The engine ends a page at this size, as if its rows were large. This shortens the slices of all scans. */
  readonly enginePageBytes: number;
};

/** A range cache that is off, that the simulated store overflows early or late, or in which it always fits. */
export function drawCacheBytes(random: Random): number {
  return random.pick([0, 2_500, 5_000, THRESHOLDS.rangeCacheBytes, THRESHOLDS.rangeCacheBytes]);
}

export function drawLocalThresholds(random: Random): LocalThresholds {
  const shrunk = <Name extends keyof Thresholds>(name: Name, ...small: Thresholds[Name][]): Thresholds[Name] =>
    random.pick([...small, THRESHOLDS[name]]);
  const maxHeldEvents = shrunk('maxHeldEvents', 1, 2, 4, 4, 10);
  return {
    maxHeldEvents,
    minRunKeys: Math.min(maxHeldEvents, THRESHOLDS.minRunKeys),
    keysPerPrewrite: Math.min(Math.ceil(maxHeldEvents / 4), THRESHOLDS.keysPerPrewrite),
    maxShortScanBytes: shrunk('maxShortScanBytes', 0, 10_000),
    maxShortScanSlices: shrunk('maxShortScanSlices', 0, 4),
    sliceRows: shrunk('sliceRows', 8, 40),
    maxUnpagedBytes: shrunk('maxUnpagedBytes', 0, 300),
    rowsPerStep: shrunk('rowsPerStep', 5, 50),
    watchBatch: shrunk('watchBatch', { events: 1, bytes: 1_000 }, { events: 3, bytes: 1_000 }),
    recentEvents: shrunk('recentEvents', 2, 16),
    farRevisions: shrunk('farRevisions', 3, 30),
    recentDeletes: shrunk('recentDeletes', 4),
    recentVersions: { keysPerGeneration: random.pick([4, 1024]), valueBytes: 64 << 10 },
    blockSizes: shrunk('blockSizes', { split: 2, full: 3, max: 4 }, { split: 4, full: 8, max: 16 }),
    watcherQueueBytes: random.pick([300, 2_000, 2_000, 100_000]),
    enginePageBytes: random.pick([200, 1_000, Number.MAX_SAFE_INTEGER]),
    rangeCacheBytes: drawCacheBytes(random),
    leafKeys: shrunk('leafKeys', 2, 4),
    maxPinnedBytes: shrunk('maxPinnedBytes', 0),
    readCacheBytes: THRESHOLDS.readCacheBytes,
    smallLeases: shrunk(
      'smallLeases',
      { ...THRESHOLDS.smallLeases, maxBytes: 0 },
      { ...THRESHOLDS.smallLeases, maxBytes: 600 },
      { ...THRESHOLDS.smallLeases, maxKeys: 1 },
      { ...THRESHOLDS.smallLeases, maxKeys: 100 },
    ),
  };
}
