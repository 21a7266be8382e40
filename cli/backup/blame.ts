/** `quorate backup blame` */

import { visitChanges } from '../../backup/log/changes.ts';
import { selectTimeline } from '../../backup/timelines/select.ts';
import type { KeyChange } from '../../client/keys/history.ts';
import { selectKeysToRead } from '../arguments/keys.ts';
import { authorOf, shownValue, timeOf } from '../blame/cells.ts';
import { OldestFirst } from '../blame/times.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { timelinesOf } from './catalogs.ts';
import type { TimelineOptions } from './options.ts';
import { inScratchDirectory } from './scratch-directory.ts';

export type BlameOptions = TimelineOptions & { prefix?: true; since?: Date };

export async function blame(name: string | undefined, options: BlameOptions): Promise<void> {
  const selection = selectKeysToRead(name, options);
  const wanted = Buffer.from(selection.key);
  const isWanted = (key: Buffer): boolean =>
    selection.isPrefix ? key.subarray(0, wanted.length).equals(wanted) : key.equals(wanted);
  const { catalog, records } = selectTimeline(await timelinesOf(options), options);
  const ordered = new OldestFirst();
  const print = (changes: readonly KeyChange[]): void => {
    if (options.json) for (const change of changes) printJson(change);
    else printLines(changes.map(lineOf));
  };
  await inScratchDirectory((scratchDirectory) =>
    visitChanges({
      catalog,
      records,
      since: options.since ?? new Date(0),
      scratchDirectory,
      isWanted,
      visit: (changes) => print(changes.flatMap((change) => ordered.add(change))),
      unknownBefore: ({ id, taken_at }) =>
        void process.stderr.write(
          `the archived log has a gap before backup ${id}: changes before ${taken_at} may be missing\n`,
        ),
    }),
  );
  print(ordered.finish());
}

function lineOf(change: KeyChange): string {
  const { keyBytes, modRevision } = change.item;
  return [String(modRevision), timeOf(change) ?? '-', authorOf(change) ?? '-', keyBytes, shownValue(change)]
    .map((cell) => printable(cell))
    .join('\t');
}
