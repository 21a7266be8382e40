/** Parses the report of `quorate snapshot fetch` in an initial member's pod, which may run another Quorate version. */

import * as z from 'zod';
import { fetchContainer } from '../../api/restore.ts';
import type { Pod } from '../../kube/kinds.ts';
import { findContainer, readReport } from './command-result.ts';

const schema = z.object({
  cluster_id: z.string(),
  revision: z.number(),
  /** Present only for a restored archive. */
  backup: z.string().optional(),
  as_of: z.string().optional(),
  /** What may be older than the restored revision. */
  warning: z.string().optional(),
});

export type FetchedSnapshot = z.output<typeof schema>;

/** Null if nothing was fetched, or if the container left no report. */
export function fetchedSnapshot(pod: Pod): FetchedSnapshot | null {
  return readReport(findContainer(pod, fetchContainer), schema);
}
