/** `spec.bootstrap`: the data that a new cluster starts with. */
import * as z from 'zod';
import { backupLocation } from '../backup-destination.ts';
import { rules } from '../rules.ts';
import { passwordSecretRef } from './secrets.ts';

const archive = backupLocation
  .extend({
    clusterId: z
      .string()
      .regex(/^[0-9a-f]{16}$/)
      .optional()
      .describe(
        'ID of the cluster that was backed up: status.clusterID of the original RaftCluster. Optional if the destination has backups of only one cluster.',
      ),
    timeline: z
      .int()
      .min(1)
      .optional()
      .describe(
        'Timeline to restore from, as shown by quorate backup list. Defaults to the live timeline, or with time, to the one that was live then.',
      ),
    time: z.iso
      .datetime({ offset: true })
      .max(64)
      .optional()
      .describe(
        'Point in time to restore to, such as 2026-12-18T14:05:00Z. If neither time nor revision is set, the latest state is restored.',
      ),
    revision: z.int().min(1).optional().describe('Revision to restore to.'),
  })
  .meta(
    rules({
      rule: '!has(self.time) || !has(self.revision)',
      message: 'bootstrap.restore.archive accepts time or revision, not both',
    }),
  );

const restore = z
  .object({
    url: z
      .string()
      .max(2048)
      .regex(/^https?:\/\/.+$/)
      .optional()
      .describe(
        'HTTP or HTTPS URL of the snapshot. To trust a private CA, mount its certificate with podTemplate and set the environment variable NODE_EXTRA_CA_CERTS to that file.',
      ),
    volume: z
      .object({
        claimName: z
          .string()
          .min(1)
          .max(253)
          .describe('Name of a PersistentVolumeClaim in this namespace. All initial members mount it read-only.'),
        path: z
          .string()
          .min(1)
          .max(1024)
          .describe('Path of the snapshot file, relative to the root of the volume.')
          .meta(
            rules({
              rule: "!self.startsWith('/') && !self.split('/').exists(p, p == '..')",
              message: 'bootstrap.restore.volume.path must be relative and must not contain ..',
            }),
          ),
      })
      .optional()
      .describe('A snapshot file on a volume.'),
    archive: archive
      .optional()
      .describe('Backups to restore from. The cluster that was backed up does not need to exist anymore.'),
    goOn: z
      .boolean()
      .optional()
      .describe(
        'For a snapshot of an etcd cluster that has been shut down: continue its revision numbers, so that watches can resume. By default, the revision jumps far ahead.',
      ),
  })
  .meta(
    rules(
      {
        rule: '[has(self.url), has(self.volume), has(self.archive)].filter(given, given).size() == 1',
        message: 'bootstrap.restore requires exactly one of url, volume and archive',
      },
      {
        rule: '!has(self.goOn) || !self.goOn || !has(self.archive)',
        message: 'bootstrap.restore.goOn applies only to an etcd snapshot from url or volume',
      },
    ),
  );

const follow = z.object({
  endpoints: z
    .array(
      z
        .string()
        .max(2048)
        .regex(/^https?:\/\/[^,]+$/),
    )
    .min(1)
    .max(16)
    .describe('Client URLs of the source etcd or Quorate cluster, such as https://10.0.1.1:2379.'),
  secretName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      'Secret with the credentials that the source requires: ca.crt, tls.crt and tls.key for TLS; username and password of a user with the root role; or token for a Quorate source.',
    ),
  rootPasswordSecretRef: passwordSecretRef
    .optional()
    .describe(
      "Existing Secret with the password of the source's root user. It overrides username and password in secretName.",
    ),
  mode: z
    .enum(['Follow', 'Switch', 'SwitchFrozen'])
    .default('Follow')
    .describe(
      'Follow: replicate the source and reject client writes. Switch: compare all keys, stop writes to the source, and switch over. SwitchFrozen: switch over without stopping writes first, because you have stopped all writers. An etcd source stays writable, and a Quorate source is fenced after the promotion if possible. Defaults to Follow.',
    ),
});

const etcd = z.object({
  dataDirectory: z
    .string()
    .max(1024)
    .regex(/^(\.|\.?[\w-][\w.-]*(\/\.?[\w-][\w.-]*)*)$/)
    .default('.')
    .describe(
      "etcd's data directory, relative to the root of each volume, such as data for Bitnami's chart. Defaults to the root.",
    ),
});

export const bootstrap = z
  .object({
    restore: restore
      .optional()
      .describe('Restores the initial data from a snapshot or a backup. Set exactly one source.'),
    follow: follow
      .optional()
      .describe(
        'Replicates a running etcd or Quorate cluster until switchover. You can change this field at any time.',
      ),
    etcd: etcd
      .optional()
      .describe(
        'Imports a stopped etcd cluster from the existing claims data-NAME-N. The cluster never starts empty, and the operator deletes these claims only if you label them quorate.dev/cluster=NAME.',
      ),
  })
  .meta(
    rules({
      rule: '[has(self.restore), has(self.follow), has(self.etcd)].filter(given, given).size() == 1',
      message: 'bootstrap requires exactly one of restore, follow and etcd',
    }),
  );
