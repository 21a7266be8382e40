/** `quorate backup restore` */

import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { restore as restoreTo } from '../../backup/log/restore.ts';
import { serveSnapshot } from '../../backup/snapshots/snapshot-server.ts';
import { selectTimeline } from '../../backup/timelines/select.ts';
import { UserError } from '../../node/text/user-error.ts';
import { readToken } from '../connection.ts';
import { interruption } from '../interruption.ts';
import type { Moment } from '../moment.ts';
import { createAtomically } from '../terminal/atomic-files.ts';
import { printJson, printLines, printWarning } from '../terminal/output.ts';
import { timelinesOf } from './catalogs.ts';
import type { TimelineOptions } from './options.ts';
import { inScratchDirectory } from './scratch-directory.ts';

export type RestoreOptions = TimelineOptions & {
  to: Moment | 'latest';
  out: string;
  serve?: number;
  tokenFile?: string;
};

/** Describes the restore to the client that fetches the snapshot. */
type Restored = {
  readonly cluster_id: string;
  readonly backup: string;
  readonly revision: number;
  readonly as_of: string;
  /** False if the backups do not reach the requested target. */
  readonly is_target: boolean;
};

export async function restore(options: RestoreOptions): Promise<Restored> {
  const { out } = options;
  if (existsSync(out)) throw new UserError(`${out} already exists: remove it, or choose another --out`);
  const timelines = await timelinesOf(options);
  const { catalog, records, unreadable } = selectTimeline(timelines, options);
  const live = timelines.at(-1)!.catalog.timeline;
  const to = options.to === 'latest' ? Number.POSITIVE_INFINITY : options.to;
  const { record, revision, isTarget, shortfall, writtenAt } = await createAtomically(out, async (file) => {
    const restored = await inScratchDirectory((scratchDirectory) =>
      restoreTo({
        catalog,
        records,
        unreadable,
        to,
        scratchDirectory,
        file,
        onDamaged: ({ id }, { message }) => printWarning(`skipping the damaged backup ${id}: ${message}`),
      }),
    );
    // With --serve, nobody reads the warning that the target was missed. Fail instead, or a cluster would silently
    // bootstrap from the wrong revision.
    if (options.serve !== undefined && typeof options.to === 'number' && !restored.isTarget) {
      const why =
        restored.shortfall === undefined
          ? `the closest earlier revision is ${restored.revision}`
          : `${restored.shortfall}. Choose an earlier revision, or delete that backup's record`;
      throw new UserError(`the backups cannot restore revision ${options.to}: ${why}`);
    }
    return restored;
  });
  const { id, taken_at, timeline } = record;
  const warning =
    shortfall === undefined
      ? `this is the closest state to ${to instanceof Date ? to.toISOString() : to} that the backups can restore`
      : `this is not the latest state: ${shortfall}`;
  if (options.json) {
    printJson({ file: out, id, revision, taken_at, written_at: writtenAt, timeline, is_target: isTarget });
  } else {
    printLines([
      `${out} contains revision ${revision}${writtenAt === null ? '' : `, as of ${writtenAt.toISOString()}`}`,
      ...(timeline === live ? [] : [`this state is from timeline ${timeline}; the live timeline is ${live}`]),
      ...(isTarget ? [] : [warning]),
      `create a new cluster from it with: quorate snapshot restore ${out} --data-dir DIR`,
    ]);
  }
  const as_of = writtenAt?.toISOString() ?? taken_at;
  return { cluster_id: catalog.clusterId, backup: id, revision, as_of, is_target: isTarget };
}

export async function restoreAndServe(options: RestoreOptions, port: number): Promise<void> {
  const { out, tokenFile } = options;
  if (tokenFile === undefined)
    throw new UserError("--serve requires --token-file, because the snapshot contains all of the cluster's data", 2);
  const token = await readToken(tokenFile);
  // After a restart, serve the same file again. A second restore could produce a later state, which would differ from
  // the snapshot that some members have already fetched.
  const about = `${out}.json`;
  if (!existsSync(out)) await writeFile(about, JSON.stringify(await restore(options)));
  const server = await serveSnapshot(out, token, port, await readFile(about, 'utf8').catch(() => undefined));
  printLines([`serving ${out} on port ${port}`]);
  await once(interruption(), 'abort');
  server.close();
  server.closeAllConnections();
}
