/** `spec.bootstrap`: the data that a new cluster starts with. */
import { z } from 'zod';
import { backupLocation } from '../backup-destination.ts';
import { rules } from '../rules.ts';

const archive = backupLocation
  .extend({
    clusterId: z
      .string()
      .regex(/^[0-9a-f]{16}$/)
      .optional()
      .describe(
        'Id of the cluster whose backups these are: status.clusterID of the old RaftCluster. Not needed where those of one cluster are alone.',
      ),
    time: z.iso
      .datetime({ offset: true })
      .max(64)
      .optional()
      .describe(
        'The last moment that counts, as 2026-12-18T14:05:00Z; the newest state when neither this nor revision is given.',
      ),
    revision: z.int().min(1).optional().describe('The last revision that counts.'),
  })
  .meta(
    rules({
      rule: '!has(self.time) || !has(self.revision)',
      message: 'bootstrap.restore.archive takes time or revision, not both',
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
        'Where the snapshot is fetched: http or https. For a certificate of an authority of your own, mount that authority by podTemplate, and name its file there in the variable NODE_EXTRA_CA_CERTS.',
      ),
    volume: z
      .object({
        claimName: z
          .string()
          .min(1)
          .max(253)
          .describe('Name of a PersistentVolumeClaim in this namespace, which all founders mount read-only.'),
        path: z
          .string()
          .min(1)
          .max(1024)
          .describe("Path of the snapshot's file on the volume, from its root.")
          .meta(
            rules({
              rule: "!self.startsWith('/') && !self.split('/').exists(p, p == '..')",
              message: 'bootstrap.restore.volume.path must be relative and have no ..',
            }),
          ),
      })
      .optional()
      .describe('A snapshot on a volume.'),
    archive: archive
      .optional()
      .describe('Backups to begin with: of any cluster, also of one of which nothing else is left.'),
    goOn: z
      .boolean()
      .optional()
      .describe(
        'For the snapshot of an etcd that has ended: revisions go on, and watches with them, instead of rising by 10^12.',
      ),
  })
  .meta(
    rules(
      {
        rule: '[has(self.url), has(self.volume), has(self.archive)].filter(given, given).size() == 1',
        message: 'bootstrap.restore needs exactly one of url, volume and archive',
      },
      {
        rule: '!has(self.goOn) || !self.goOn || !has(self.archive)',
        message: 'bootstrap.restore.goOn is for the snapshot of an etcd, from a url or a volume',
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
    .describe('Client URLs of the etcd, or of the other cluster, as https://10.0.1.1:2379.'),
  secretName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      'Name of a Secret with what the source asks for: ca.crt, tls.crt and tls.key, username and password of a user with the role root, token of another Quorate.',
    ),
  mode: z
    .enum(['Follow', 'Switch', 'SwitchFrozen'])
    .default('Follow')
    .describe(
      'Follow: the cluster stays up to date, and takes no writes. Switch: it compares all keys, stops writes to the source, and takes over. SwitchFrozen: the same where nobody writes to the source any more.',
    ),
});

export const bootstrap = z
  .object({
    restore: restore.optional().describe('Snapshot that the cluster begins with, from exactly one source.'),
    follow: follow
      .optional()
      .describe(
        'An etcd that runs, or another cluster, which this one copies and follows until it takes over. It can change at any time.',
      ),
  })
  .meta(
    rules({
      rule: 'has(self.restore) != has(self.follow)',
      message: 'bootstrap needs exactly one of restore and follow',
    }),
  );
