/** `spec.config`: the settings that the operator passes to the members. */
import * as z from 'zod';
import { quantityBetween } from '../quantity-fields.ts';
import { rules } from '../rules.ts';

/** The member flags that the operator neither sets nor depends on. */
export const FREE_SETTINGS: readonly string[] = [
  'auth-token',
  'browser-hosts',
  'cache-size',
  'max-append-size',
  'max-appends-in-flight',
  'max-uncommitted-size',
  'max-writes-in-flight',
  'max-writes-in-flight-size',
  'memory-limit',
  'scrub-interval',
  'slow-leader-handover',
  'warning-apply-duration',
  'warning-unary-request-duration',
  'watch-progress-notify-interval',
  'watcher-queue-size',
];

export const config = z
  .object({
    heartbeatIntervalMilliseconds: z
      .int()
      .min(10)
      .max(10_000)
      .default(100)
      .describe('Interval between leader heartbeats, in milliseconds. Defaults to 100.'),
    electionTimeoutMilliseconds: z
      .int()
      .min(50)
      .max(60_000)
      .default(1000)
      .describe(
        'Milliseconds without contact from a leader before a follower starts an election. Must be at least five heartbeat intervals. Defaults to 1000.',
      ),
    requestTimeoutMilliseconds: z
      .int()
      .min(100)
      .max(600_000)
      .default(5000)
      .describe('Timeout for requests that do not set their own, in milliseconds. Defaults to 5000.'),
    maxRequestSize: quantityBetween('config.maxRequestSize', '1Ki', '64Mi')
      .default('1536Ki')
      .describe('Maximum size of a value or transaction. Defaults to 1536Ki.'),
    maxTxnOperations: z
      .int()
      .min(1)
      .max(65_536)
      .optional()
      .describe("Maximum number of operations in a transaction, like etcd's --max-txn-ops. Defaults to 128."),
    maxLogSize: quantityBetween('config.maxLogSize', '1Mi', '64Gi')
      .default('16Mi')
      .describe(
        'Size above which the Raft log is truncated. The log is also held in memory. A leader retains more for a member that lags or is unavailable. Defaults to 16Mi.',
      ),
    minFreeSpace: quantityBetween('config.minFreeSpace', '0', '512Gi')
      .optional()
      .describe(
        'Minimum free space on the volume. Below it, writes that grow the store are rejected until 1.5 times this amount is free. Must be at most half of storage.size. Defaults to 10% of storage.size, up to 256Mi.',
      ),
    snapshotBytesPerSecond: quantityBetween('config.snapshotBytesPerSecond', '0', '100G')
      .default('64Mi')
      .describe(
        'Rate limit for snapshot transfers to other members, in bytes per second. 0 means unlimited. Defaults to 64Mi.',
      ),
    snapshotTransfer: z
      .enum(['Files', 'Rows'])
      .optional()
      .describe(
        'How members send snapshots to each other. Files: as RocksDB files, with a fallback to rows. Rows: always key by key, which is slower. A change restarts the members one at a time. Defaults to Files.',
      ),
    autoCompactionRetentionMinutes: z
      .int()
      .min(0)
      .max(5_256_000)
      .default(60)
      .describe(
        'Minutes of revision history that auto-compaction retains for historical reads and watches. 0 disables auto-compaction. Defaults to 60.',
      ),
    autoCompactionRetentionRevisions: z
      .int()
      .min(1)
      .max(1_000_000_000)
      .optional()
      .describe(
        "Number of revisions that auto-compaction retains, like etcd's revision mode. It overrides autoCompactionRetentionMinutes.",
      ),
    logLevel: z
      .enum(['debug', 'info', 'warn', 'error'])
      .default('info')
      .describe('Minimum log level of the members. Defaults to info.'),
    settings: z
      .record(z.string(), z.string().max(1024))
      .meta({
        maxProperties: 64,
        ...rules({
          rule: `self.all(k, k in ['${FREE_SETTINGS.join("', '")}'])`,
          message: `config.settings accepts only ${FREE_SETTINGS.join(', ')}: the operator manages the other settings`,
        }),
      })
      .optional()
      .describe(
        `Further member settings as strings, by flag name: ${FREE_SETTINGS.join(', ')}. An image that lacks a setting ignores it. A change restarts the members one at a time.`,
      ),
  })
  .meta(
    rules({
      rule: 'self.electionTimeoutMilliseconds >= 5 * self.heartbeatIntervalMilliseconds',
      message: 'config.electionTimeoutMilliseconds must be at least 5 times config.heartbeatIntervalMilliseconds',
      fieldPath: '.electionTimeoutMilliseconds',
    }),
  );
