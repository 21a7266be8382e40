/** The policies that keep a cluster available: disruption budget, healing, rolling updates and quorum recovery. */
import { z } from 'zod';
import { rules } from '../rules.ts';
import { scheduleField, timeZoneField } from '../schedule-fields.ts';

export const disruption = z.object({
  mode: z
    .enum(['Auto', 'Disabled'])
    .default('Auto')
    .describe(
      'Whether drains are held up for the quorum. Auto: a PodDisruptionBudget keeps a quorum of voters where there are three or more.',
    ),
  unhealthyPodEvictionPolicy: z
    .enum(['IfHealthyBudget', 'AlwaysAllow'])
    .default('IfHealthyBudget')
    .describe('When a drain may evict pods that are not ready, as in a PodDisruptionBudget.'),
});

export const healing = z.object({
  mode: z.enum(['Enabled', 'Disabled']).default('Enabled').describe('Whether lost members are replaced.'),
  notReadyAfterSeconds: z
    .int()
    .min(10)
    .max(86_400)
    .default(300)
    .describe('How long a member must be lost before it is replaced.'),
  maxReplacementsPerHour: z
    .int()
    .min(1)
    .max(100)
    .default(2)
    .describe('How many members may be replaced in an hour. Where more are lost, something else is wrong.'),
});

export const updateStrategy = z.object({
  type: z
    .enum(['Rolling', 'Manual'])
    .default('Rolling')
    .describe('Who restarts outdated pods. Rolling: the operator, one at a time. Manual: you do, by deleting them.'),
  minReadySeconds: z
    .int()
    .min(0)
    .max(3600)
    .default(5)
    .describe('How long a restarted member must be ready before the next.'),
});

export const maintenance = z.object({
  windows: z
    .array(
      z.object({
        start: scheduleField('maintenance.windows.start', '0 2 * * 6').describe(
          'When the window opens, in the five fields of cron, as 0 2 * * 6.',
        ),
        durationMinutes: z.int().min(15).max(10_080).describe('How long the window is open.'),
      }),
    )
    .min(1)
    .max(16)
    .describe('The windows. They may overlap, and last over midnight.'),
  timeZone: timeZoneField('maintenance.timeZone')
    .default('UTC')
    .describe('Time zone in which the windows open, as Europe/Berlin.'),
});

export const quorumRecovery = z
  .object({
    mode: z
      .enum(['Never', 'Manual'])
      .default('Manual')
      .describe(
        'Whether a lost quorum can be recovered. Manual: status offers it, and it is done once you have acknowledged it.',
      ),
    acknowledge: z
      .string()
      .max(64)
      .optional()
      .describe('Your consent to lose what only the lost members had: a copy of status.quorumRecovery.nonce.'),
    survivor: z
      .string()
      .max(63)
      .optional()
      .describe('Name of the member to go on from; the most advanced one that answers when not given.'),
  })
  .meta(
    rules(
      {
        rule: "self.mode == 'Manual' || !has(self.acknowledge)",
        message: 'quorumRecovery.acknowledge needs the mode Manual',
        fieldPath: '.acknowledge',
      },
      {
        rule: 'has(self.acknowledge) || !has(self.survivor)',
        message: 'quorumRecovery.survivor needs quorumRecovery.acknowledge: it is part of the consent',
        fieldPath: '.survivor',
      },
    ),
  );
