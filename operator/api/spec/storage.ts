/** `spec.storage`: the members' volumes. */
import * as z from 'zod';
import { quantityBetween } from '../quantity-fields.ts';
import { quantityCompare, rules } from '../rules.ts';
import { validLabels } from './common-metadata.ts';

export const storage = z
  .object({
    size: quantityBetween('storage.size', '64Mi', '64Ti')
      .default('1Gi')
      .describe(
        "Minimum size of each member's volume. Increase it to expand the volumes. If you decrease it, the volumes keep their size. Defaults to 1Gi.",
      ),
    growTo: quantityBetween('storage.growTo', '64Mi', '64Ti')
      .optional()
      .describe(
        'Maximum size for automatic volume expansion. Volumes expand when less than 20% is free, at most once every six hours. If unset, volumes do not expand automatically.',
      ),
    storageClassName: z
      .string()
      .max(253)
      .optional()
      .describe(
        'Storage class of the volumes. Defaults to the default storage class. A change moves no data: run kubectl quorate replace --other-storage-class afterward.',
      ),
    claimLabels: validLabels
      .optional()
      .describe(
        'Labels that PersistentVolumeClaims have at creation, for admission policies that require them. Otherwise use commonMetadata. Claim templates are immutable, so a change applies only after you delete the StatefulSets with --cascade=orphan.',
      ),
    reclaimPolicy: z
      .enum(['Retain', 'Delete'])
      .default('Retain')
      .describe('Whether the volumes are retained or deleted when the RaftCluster is deleted. Defaults to Retain.'),
    scaleDownPolicy: z
      .enum(['Retain', 'Delete'])
      .default('Delete')
      .describe(
        'Whether the volume of a member is retained or deleted after a scale-down has removed the member. Defaults to Delete.',
      ),
  })
  .meta(
    rules({
      rule: `!has(self.growTo) || ${quantityCompare('self.growTo', '>=', 'self.size')}`,
      message: 'storage.growTo must be at least storage.size',
      fieldPath: '.growTo',
    }),
  );
