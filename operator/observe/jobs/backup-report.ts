/** The output of `quorate backup run --report-file`, which may come from another Quorate version. */
import * as z from 'zod';

export const backupReport = z.object({
  backup: z.object({
    id: z.string(),
    cluster_id: z.string(),
    timeline: z.number().optional(),
    revision: z.number(),
    taken_at: z.string(),
    stored_bytes: z.number(),
    proof: z.object({ kind: z.string(), reason: z.string().default('') }),
  }),
  oldest_taken_at: z.string(),
  listing_failed: z.boolean().optional(),
  every_revision_since: z.string().optional(),
  prune_problem: z.string().optional(),
  /** As `CLUSTER_ID/ID`. */
  missing: z.array(z.string()).optional(),
});

export type BackupReport = z.output<typeof backupReport>;
