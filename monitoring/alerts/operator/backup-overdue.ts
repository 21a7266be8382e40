/** No backup was proved for two periods of the schedule. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const backupOverdue: Alert = {
  name: 'QuorateBackupOverdue',
  severity: 'warning',
  for: '5m',
  // One run that fails is made up for by the next one, and the log has an alert of its own.
  expr: (labels) => `${condition('BackedUp', 'False', labels, ['BackupFailed', 'LogNotArchived'])} == 1`,
  summary: '{{ $labels.namespace }}/{{ $labels.name }} has had no verified backup for two schedule periods',
  description:
    'If the cluster were lost now, you could restore only the last verified backup. The BackedUp condition ' +
    'shows its time and the cause.',
};
