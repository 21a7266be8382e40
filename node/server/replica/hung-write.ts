/** Combines the stall detectors of the Raft log and of RocksDB. */
import type { LogWriter } from '../disk/log-writer.ts';
import type { AppliedState } from '../state/applied-state.ts';

/** Null while the storage completes its writes. */
export function describeHungWrite(log: LogWriter, state: AppliedState): string | null {
  const { stalledMs } = log.stall;
  if (stalledMs !== null) return `the disk has stalled: a write to the Raft log has not completed for ${stalledMs} ms`;
  return state.isStalled ? 'RocksDB has stalled writes: nothing was applied for several election timeouts' : null;
}
