/** `status.restore`: the latest restore of a RaftCluster from its own backups. See procedures/restore/. */
import * as z from 'zod';

/** A state in the backups. Without a time or a revision, it is the latest one. */
export const restoreSource = z.object({
  clusterID: z
    .string()
    .regex(/^[0-9a-f]{16}$/)
    .describe('ID of the cluster that was backed up.'),
  timeline: z.int().min(1).optional().describe('Timeline to restore from.'),
  time: z.iso.datetime().optional().describe('Time to restore to (RFC 3339).'),
  revision: z.int().min(1).optional().describe('Revision to restore to.'),
});

export const restoreStatus = z.object({
  request: z
    .string()
    .optional()
    .describe(
      'Digest of the annotation quorate.dev/restore. Absent if spec.backup.ifBackupsExist started the restore.',
    ),
  step: z
    .enum(['Verifying', 'Fencing', 'BackingUp', 'Stopping', 'Deleting', 'Bootstrapping', 'Done', 'Failed'])
    .describe('Current step. The restore can fail or be withdrawn until Deleting.'),
  since: z.string().describe('Time when the step started (RFC 3339).'),
  message: z.string().optional().describe('Why the restore or its last backup failed.'),
  source: restoreSource.optional().describe('The state that the restore pod restores.'),
  target: z
    .object({
      timeline: z.int().min(1).describe('Timeline of the state.'),
      revision: z.int().min(0).describe('Revision of the state.'),
      asOf: z.string().describe('Time of the state (RFC 3339).'),
      pod: z.string().describe('The restore pod that verified the state.'),
    })
    .optional()
    .describe('The verified state that the request resolved to.'),
  former: z
    .object({
      clusterID: z.string().describe('ID of the cluster.'),
      revision: z.int().min(0).describe('Its last known revision.'),
      lastBackup: z.string().optional().describe('The RaftBackup with all of its writes. Absent if it was skipped.'),
      hadAuthentication: z.boolean().describe('True if it had authentication enabled.'),
    })
    .optional()
    .describe('The cluster that the restore replaces. Absent if the RaftCluster had no members.'),
});

export const backupCheckStatus = z.object({
  location: z.string().describe('Digest of the destination that was checked.'),
  clusters: z
    .array(
      z.object({
        clusterID: z.string().describe('ID of the cluster.'),
        from: z.string().describe('Time of its oldest backup (RFC 3339).'),
        until: z.string().describe('Time of its newest backup (RFC 3339).'),
      }),
    )
    .describe('The ten clusters with the newest backups of this name, newest first.'),
  overlap: z.boolean().describe('True if two clusters of this name took backups during the same period.'),
});

export type RestoreSource = z.output<typeof restoreSource>;
export type RestoreStatus = z.output<typeof restoreStatus>;
export type BackupCheckStatus = z.output<typeof backupCheckStatus>;
