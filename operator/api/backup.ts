/**
 * Backups on Kubernetes: what a RaftCluster asks for, and the kind RaftBackup. Each run is an object of it, made by
 * schedule or by a user.
 */
import { z } from 'zod';
import { backupLocation } from './backup-destination.ts';
import { listMap, rules } from './rules.ts';
import { scheduleField, timeZoneField } from './schedule-fields.ts';

const time = z.string();

/** `spec.backup` of a RaftCluster. */
export const backupSpec = backupLocation
  .extend({
    schedule: scheduleField('backup.schedule', '0 3 * * *')
      .optional()
      .describe(
        'When backups are taken, in the five fields of cron, as 0 3 * * *; without one only by a RaftBackup of yours.',
      ),
    timeZone: timeZoneField('backup.timeZone').default('UTC').describe('Time zone of the schedule, as Europe/Berlin.'),
    keep: z
      .int()
      .min(1)
      .max(10_000)
      .default(30)
      .describe('How many backups are kept. Older ones are removed after each new one.'),
    continuous: z
      .boolean()
      .default(false)
      .describe(
        'Archive the log too, for a way back to every second; members then keep more of it, and restart for that.',
      ),
  })
  .meta(
    rules({
      rule: '!self.continuous || has(self.schedule)',
      message: 'backup.continuous needs a backup.schedule: the log leads on from the last backup',
    }),
  );

export const backupPlural = 'raftbackups';
export const backupKindName = 'RaftBackup';

export const raftBackupSpec = z
  .object({
    clusterName: z
      .string()
      .min(1)
      .max(45)
      .describe('Name of a RaftCluster in this namespace. Its spec.backup says where the backup goes.'),
  })
  .meta(rules({ rule: 'self == oldSelf', message: 'a RaftBackup cannot change: create another one' }));

/** The Job and the label of its pods are named after it. */
export const raftBackupRules: Record<string, unknown> = rules({
  rule: "self.metadata.name.size() <= 63 && !self.metadata.name.contains('.')",
  message: 'metadata.name must be at most 63 characters without dots: the Job is named after it',
});

export const backupProof = z
  .enum(['Compared', 'ReadBack'])
  .describe(
    'How the backup was proved. Compared: its keys equal those that a quorum had. ReadBack: it was read back whole, and not compared.',
  );

export const raftBackupStatus = z.object({
  conditions: z
    .array(
      z.object({
        type: z.string().describe('Type of the condition, which is Complete.'),
        status: z.enum(['True', 'False']).describe('Whether the backup is stored and proved.'),
        reason: z.string().describe('The reason in one word: Proved, Failed, Running or Waiting.'),
        message: z.string().describe('The reason in a sentence, for people.'),
        lastTransitionTime: time.describe('Since when the condition has this status (RFC 3339).'),
      }),
    )
    .optional()
    .describe('The conditions of the backup: how far it has come.')
    .meta(listMap('type')),
  id: z.string().optional().describe('Id of the backup, by which the command quorate backup knows it.'),
  clusterID: z
    .string()
    .optional()
    .describe('Id of the cluster whose data the backup holds. Its folder at the destination has this name.'),
  revision: z.int().min(0).optional().describe('Revision of the store that the backup holds.'),
  takenAt: time.optional().describe("When the backup's snapshot was taken (RFC 3339)."),
  storedBytes: z.int().min(0).optional().describe('Size of the backup at its destination, in bytes.'),
  proof: backupProof.optional(),
  oldestTakenAt: time
    .optional()
    .describe('When the oldest backup was taken that there was when this one ended (RFC 3339).'),
  everyRevisionSince: time
    .optional()
    .describe('When the oldest backup was taken from which the archived log led on without a gap (RFC 3339).'),
});

export type BackupSpec = z.output<typeof backupSpec>;
export type RaftBackupStatus = z.output<typeof raftBackupStatus>;
