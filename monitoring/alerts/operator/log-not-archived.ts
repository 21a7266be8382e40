/** Archiving of the Raft log has stopped. Members truncate their logs, so a long outage leaves a gap in the archive. */
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const logNotArchived: Alert = {
  name: 'QuorateLogNotArchived',
  severity: 'warning',
  for: '10m',
  expr: (labels) => `max by (namespace, name) (${series('quorate_operator_log_archived', labels)}) == 0`,
  summary: 'The log of {{ $labels.namespace }}/{{ $labels.name }} has not been archived for ten minutes',
  description:
    'Point-in-time recovery (spec.backup.continuous) does not cover writes since archiving stopped. Archiving ' +
    'resumes without a gap if the members still retain that part of the log. The BackedUp condition shows the ' +
    'cause.',
};
