/** `spec.storage`: the members' volumes. */
import { z } from 'zod';
import { quantityBetween } from '../quantity-fields.ts';
import { quantityCompare, rules } from '../rules.ts';

export const storage = z
  .object({
    size: quantityBetween('storage.size', '64Mi', '64Ti')
      .default('1Gi')
      .describe(
        "Size of each member's volume. It can grow, never shrink; a growth that cannot be given can be taken back.",
      ),
    growTo: quantityBetween('storage.growTo', '64Mi', '64Ti')
      .optional()
      .describe(
        'Up to this size volumes grow by themselves when less than a fifth is free, at most once in six hours; not at all when not given.',
      ),
    storageClassName: z
      .string()
      .max(253)
      .optional()
      .describe("Storage class of the volumes; the cluster's default when not given. Cannot change."),
    reclaimPolicy: z
      .enum(['Retain', 'Delete'])
      .default('Retain')
      .describe('What happens to the volumes when the RaftCluster is deleted.'),
    scaleDownPolicy: z
      .enum(['Retain', 'Delete'])
      .default('Delete')
      .describe('What happens to the volume of a member that was scaled away, once its removal is proved.'),
  })
  .meta(
    rules(
      {
        rule: 'has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)',
        message: 'storage.storageClassName cannot change: restore a snapshot into a new RaftCluster instead',
      },
      {
        rule: `!has(self.growTo) || ${quantityCompare('self.growTo', '>=', 'self.size')}`,
        message: 'storage.growTo must be at least storage.size',
        fieldPath: '.growTo',
      },
    ),
  );
