/** No backup has been verified for two schedule periods. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const backupOverdue: Alert = {
  name: 'QuorateBackupOverdue',
  severity: 'warning',
  for: '5m',
  // Ignore BackupFailed, because the next scheduled backup may succeed. Ignore LogNotArchived, which has its own alert.
  expr: (labels) => `${condition('BackedUp', 'False', labels, ['BackupFailed', 'LogNotArchived'])} == 1`,
  summary: '{{ $labels.namespace }}/{{ $labels.name }} has had no verified backup for two schedule periods',
  description:
    'If the cluster were lost now, you could restore only the last verified backup. The BackedUp condition ' +
    'shows its time and the cause.',
};
