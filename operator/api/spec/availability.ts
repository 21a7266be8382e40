/** The policies that keep a cluster available: disruption budget, healing, rolling updates and quorum recovery. */
import * as z from 'zod';
import { rules } from '../rules.ts';
import { scheduleField, timeZoneField } from '../schedule-fields.ts';

export const disruption = z.object({
  mode: z
    .enum(['Auto', 'Disabled'])
    .default('Auto')
    .describe(
      'Auto creates a PodDisruptionBudget that preserves quorum during drains, if there are at least three voters. Disabled creates none. Defaults to Auto.',
    ),
  unhealthyPodEvictionPolicy: z
    .enum(['IfHealthyBudget', 'AlwaysAllow'])
    .default('IfHealthyBudget')
    .describe(
      'When a drain may evict pods that are not ready, as in a PodDisruptionBudget. Defaults to IfHealthyBudget.',
    ),
});

export const healing = z.object({
  mode: z
    .enum(['Enabled', 'Disabled'])
    .default('Enabled')
    .describe('Whether the operator replaces failed members automatically. Defaults to Enabled.'),
  notReadyAfterSeconds: z
    .int()
    .min(10)
    .max(86_400)
    .default(300)
    .describe('Seconds that a member must be unavailable before it is replaced. Defaults to 300.'),
  deadNodeAfterSeconds: z
    .int()
    .min(60)
    .max(86_400)
    .optional()
    .describe(
      'Seconds that a node must be not ready, and its member out of contact with the leader, before the operator replaces the member, deletes its volume and force-deletes its pod. A local or zonal disk also needs a spare node and volume. By default, the operator waits for the node.',
    ),
  maxReplacementsPerHour: z
    .int()
    .min(1)
    .max(100)
    .default(2)
    .describe(
      'Maximum number of replacements per hour. More frequent failures usually have a cause that replacement does not fix. A member whose volume was emptied, or whose local disk was on a deleted Node, is exempt up to three times per hour. Defaults to 2.',
    ),
});

export const updateStrategy = z.object({
  type: z
    .enum(['Rolling', 'Manual'])
    .default('Rolling')
    .describe(
      'Rolling: the operator restarts outdated pods one at a time. Manual: you update pods by deleting them. Defaults to Rolling.',
    ),
  minReadySeconds: z
    .int()
    .min(0)
    .max(3600)
    .default(5)
    .describe('Seconds that a restarted member must be ready before the next one restarts. Defaults to 5.'),
});

export const maintenance = z.object({
  windows: z
    .array(
      z.object({
        start: scheduleField('maintenance.windows.start', '0 2 * * 6').describe(
          'Start of the window in five-field cron format, such as 0 2 * * 6.',
        ),
        durationMinutes: z.int().min(15).max(10_080).describe('Length of the window in minutes.'),
      }),
    )
    .min(1)
    .max(16)
    .describe('The maintenance windows. They may overlap and span midnight.'),
  timeZone: timeZoneField('maintenance.timeZone')
    .default('UTC')
    .describe('IANA time zone of the windows, such as Europe/Berlin. Defaults to UTC.'),
});

export const quorumRecovery = z
  .object({
    mode: z
      .enum(['Never', 'Manual'])
      .default('Manual')
      .describe(
        'Manual: the operator offers a recovery in status.quorumRecovery and starts it after you acknowledge it. Never: no recovery is offered. Defaults to Manual.',
      ),
    acknowledge: z
      .string()
      .max(64)
      .optional()
      .describe(
        'Set this to status.quorumRecovery.nonce to start the recovery. Writes that only the lost members had are discarded.',
      ),
    survivor: z
      .string()
      .max(63)
      .optional()
      .describe('Name of the member to recover from. Defaults to the responding member with the most up-to-date log.'),
  })
  .meta(
    rules(
      {
        rule: "self.mode == 'Manual' || !has(self.acknowledge)",
        message: 'quorumRecovery.acknowledge requires mode Manual',
        fieldPath: '.acknowledge',
      },
      {
        rule: 'has(self.acknowledge) || !has(self.survivor)',
        message: 'quorumRecovery.survivor requires quorumRecovery.acknowledge',
        fieldPath: '.survivor',
      },
    ),
  );
