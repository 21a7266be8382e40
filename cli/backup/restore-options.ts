/** Opens the backups for one restore. */
import type { StateOptions } from '../../backup/log/restore.ts';
import { LATEST } from '../../backup/log/target-missed.ts';
import { selectTimeline } from '../../backup/timelines/select.ts';
import type { Moment } from '../moment.ts';
import { printWarning } from '../terminal/output.ts';
import { timelinesOf } from './catalogs.ts';
import type { TimelineOptions } from './options.ts';
import { assertNoPredecessorAt } from './predecessor.ts';
import { inScratchDirectory } from './scratch-directory.ts';

/** The scratch directory exists until `use` returns. */
export async function withRestoreOptions<T>(
  options: TimelineOptions & { to: Moment | 'latest' },
  use: (restoreOptions: StateOptions, liveTimeline: number) => Promise<T>,
): Promise<T> {
  const timelines = await timelinesOf(options);
  if (options.to instanceof Date) await assertNoPredecessorAt(options.to, timelines, options);
  const { catalog, records, unreadable } = selectTimeline(timelines, options);
  const to = options.to === 'latest' ? LATEST : options.to;
  const onDamaged: StateOptions['onDamaged'] = ({ id }, { message }) =>
    printWarning(`skipping the damaged backup ${id}: ${message}`);
  return inScratchDirectory((scratchDirectory) =>
    use({ catalog, records, unreadable, to, scratchDirectory, onDamaged }, timelines.at(-1)!.catalog.timeline),
  );
}
