/**
 * The backup API: `spec.backup` of a RaftCluster, and the RaftBackup resource. Each backup run is a RaftBackup, created
 * by the schedule or by a user.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { backupLocation } from './backup-destination.ts';
import { backupAccount } from './names.ts';
import { listMap, rules } from './rules.ts';
import { scheduleField, timeZoneField } from './schedule-fields.ts';

const time = z.string();

/** `spec.backup` of a RaftCluster. */
export const backupSpec = backupLocation
  .extend({
    schedule: scheduleField('backup.schedule', '0 3 * * *')
      .optional()
      .describe(
        'Backup schedule in five-field cron format, such as 0 3 * * *. If unset, backups run only when you create a RaftBackup.',
      ),
    timeZone: timeZoneField('backup.timeZone')
      .default('UTC')
      .describe('IANA time zone of the schedule, such as Europe/Berlin. Defaults to UTC.'),
    keep: z
      .int()
      .min(1)
      .max(10_000)
      .default(30)
      .describe(
        'Number of backups to retain. Older backups are deleted after each new one. A backup whose RaftBackup you created is neither counted nor deleted while that object exists. Defaults to 30.',
      ),
    continuous: z
      .boolean()
      .default(false)
      .describe(
        'Continuously archive the Raft log for point-in-time recovery. The members then retain more log, so changing this restarts them. Defaults to false.',
      ),
    ifBackupsExist: z
      .enum(['Stop', 'Restore', 'Ignore'])
      .optional()
      .describe(
        'What a new cluster does if the destination has backups of a RaftCluster with the same namespace and name. Stop: start no member, and report BackupsExist. Restore: restore the latest state. Ignore: bootstrap without checking. Defaults to Stop.',
      ),
  })
  .meta(
    rules({
      rule: '!self.continuous || has(self.schedule)',
      message: 'backup.continuous requires backup.schedule: the archived log is replayed on top of a backup',
    }),
  );

export const backupPlural = 'raftbackups';
export const backupKindName = 'RaftBackup';

/** Without that CRD, the operator runs no Jobs. */
export const BACKUP_KIND_MISSING: string =
  'the RaftBackup CRD is not installed, or the operator lacks permission to use it: apply the CRDs and RBAC ' +
  'roles of this version, then restart the operator';

export const raftBackupSpec = z
  .object({
    clusterName: z
      .string()
      .min(1)
      .max(45)
      .describe('Name of the RaftCluster to back up, in this namespace. Its spec.backup sets the destination.'),
  })
  .meta(rules({ rule: 'self == oldSelf', message: 'a RaftBackup is immutable: create a new one' }));

/** The name of a RaftBackup must be valid as a Job name and a pod label. */
export const raftBackupRules: Record<string, unknown> = rules({
  rule: "self.metadata.name.size() <= 63 && !self.metadata.name.contains('.')",
  message: 'metadata.name must be at most 63 characters without dots: the Job is named after it',
});

export const backupVerification = z
  .enum(['Compared', 'ReadBack'])
  .describe(
    'How the backup was verified. Compared: its keys match those of a quorum. ReadBack: it was read back completely, but not compared with the cluster.',
  );

export const raftBackupStatus = z.object({
  conditions: z
    .array(
      z.object({
        type: z.string().describe('Type of the condition. Always Complete.'),
        status: z.enum(['True', 'False']).describe('True when the backup is stored and verified.'),
        reason: z
          .string()
          .describe(
            'Machine-readable reason: Proved (verified), Pruned (no longer at the destination), Failed, Running or Waiting.',
          ),
        message: z.string().describe('Human-readable details.'),
        lastTransitionTime: time.describe('Time of the last status change (RFC 3339).'),
      }),
    )
    .optional()
    .describe('Conditions that report the progress of the backup.')
    .meta(listMap('type')),
  id: z.string().optional().describe('ID of the backup, as used by the quorate backup command.'),
  clusterID: z
    .string()
    .optional()
    .describe('ID of the cluster that was backed up. Also the name of its directory at the destination.'),
  timeline: z.int().min(1).optional().describe('Timeline of the backup.'),
  revision: z.int().min(0).optional().describe('Store revision of the backup.'),
  takenAt: time.optional().describe("Time of the backup's snapshot (RFC 3339)."),
  storedBytes: z.int().min(0).optional().describe('Size of the backup at its destination, in bytes.'),
  proof: backupVerification.optional(),
  oldestTakenAt: time.optional().describe('Time of the oldest retained backup when this backup finished (RFC 3339).'),
  everyRevisionSince: time
    .optional()
    .describe('Time of the oldest backup from which the archived log continued without a gap (RFC 3339).'),
  pruneProblem: z.string().optional().describe('Why old backups could not be removed after this backup.'),
});

export type BackupSpec = z.output<typeof backupSpec>;
export type RaftBackupStatus = z.output<typeof raftBackupStatus>;

/** The name of the ServiceAccount that accesses the backup destination. */
export function backupAccountOf(cluster: string, { serviceAccountName }: BackupSpec): string {
  return serviceAccountName ?? backupAccount(cluster);
}

/** Ties a check for existing backups to its destination, which the user may edit meanwhile. */
export function locationDigest({ destination }: BackupSpec): string {
  return hash('sha256', JSON.stringify(destination)).slice(0, 16);
}

/** What a backup Job is told about the backups that have a RaftBackup. */
export type KnownBackups = {
  /** The IDs of the backups that `keep` neither counts nor prunes. `new` stands for the Job's own. */
  readonly pinned: readonly string[];
  /** The backups that should be at the destination, as `CLUSTER_ID/ID`, oldest first. */
  readonly expected: readonly string[];
};
