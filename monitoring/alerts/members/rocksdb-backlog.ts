/** RocksDB cannot flush or compact as fast as clients write. */
import { MEMBER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const rocksDbBacklog: Alert = {
  name: 'QuorateRocksDbBacklog',
  severity: 'warning',
  for: '10m',
  expr: (labels) =>
    `max by (${MEMBER_LABELS}) (avg_over_time(${series('quorate_rocksdb_write_stall', labels)}[5m])) > 0.25`,
  summary:
    'RocksDB on {{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} stalls writes {{ ' +
    '$value | humanizePercentage }} of the time',
  description:
    'Flushes or compactions have fallen behind, so the member applies entries slowly. Check the throughput of the' +
    ' volume.',
};
