/** `spec.config`: the settings that the operator passes to the members. */
import { z } from 'zod';
import { quantityBetween } from '../quantity-fields.ts';
import { rules } from '../rules.ts';

export const config = z
  .object({
    heartbeatIntervalMilliseconds: z
      .int()
      .min(10)
      .max(10_000)
      .default(100)
      .describe('How often a leader lets its followers know.'),
    electionTimeoutMilliseconds: z
      .int()
      .min(50)
      .max(60_000)
      .default(1000)
      .describe('How long a follower waits without a leader before it stands for election; at least five heartbeats.'),
    requestTimeoutMilliseconds: z
      .int()
      .min(100)
      .max(600_000)
      .default(5000)
      .describe('How long a request may take when it does not say so itself.'),
    maxRequestSize: quantityBetween('config.maxRequestSize', '1Ki', '64Mi')
      .default('1536Ki')
      .describe('Largest value or transaction.'),
    maxLogSize: quantityBetween('config.maxLogSize', '1Mi', '64Gi')
      .default('16Mi')
      .describe(
        'The log is cut when it holds more than this. It is in memory, too. A leader keeps more for a member that lags or is away.',
      ),
    minFreeSpace: quantityBetween('config.minFreeSpace', '0', '512Gi')
      .optional()
      .describe(
        'With less space than this on the volume, writes that grow the store are refused, until there is half as much again. At most half of storage.size; when not given a tenth of it, at most 256Mi.',
      ),
    snapshotBytesPerSecond: quantityBetween('config.snapshotBytesPerSecond', '0', '100G')
      .default('64Mi')
      .describe('How fast a snapshot is sent to another member; 0 is no limit.'),
    autoCompactionRetentionMinutes: z
      .int()
      .min(0)
      .max(5_256_000)
      .default(60)
      .describe('How long old revisions are kept for reads and watches of the past; 0 keeps all.'),
    logLevel: z
      .enum(['debug', 'info', 'warn', 'error'])
      .default('info')
      .describe("Least level of the members' log lines."),
  })
  .meta(
    rules({
      rule: 'self.electionTimeoutMilliseconds >= 5 * self.heartbeatIntervalMilliseconds',
      message: 'config.electionTimeoutMilliseconds must be at least 5 times config.heartbeatIntervalMilliseconds',
      fieldPath: '.electionTimeoutMilliseconds',
    }),
  );
