/** `quorate backup restore` */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { restore as restoreTo } from '../../backup/log/restore.ts';
import { handOutSnapshot } from '../../backup/snapshots/handing-out.ts';
import { makeWhole } from '../all-or-nothing.ts';
import { readToken } from '../connection.ts';
import { interruption } from '../interruption.ts';
import type { Moment } from '../moment.ts';
import { printJson, printLines } from '../output.ts';
import { UserError } from '../user-error.ts';
import { onlyCatalog, warn } from './catalogs.ts';
import type { StoredOptions } from './options.ts';
import { inScratchDirectory } from './scratch-directory.ts';

export type RestoreOptions = StoredOptions & {
  to: Moment | 'latest';
  out: string;
  serve?: number;
  tokenFile?: string;
};

/** What a file was restored from, for whoever fetches it. */
type Restored = {
  readonly cluster_id: string;
  readonly backup: string;
  readonly revision: number;
  readonly as_of: string;
  /** False where the backups do not lead to what was asked for. */
  readonly is_target: boolean;
};

export async function restore(options: RestoreOptions): Promise<Restored> {
  const { out } = options;
  if (existsSync(out)) throw new UserError(`${out} exists already; a restore does not overwrite it`);
  const catalog = await onlyCatalog(options);
  const records = await catalog.records(warn);
  const to = options.to === 'latest' ? Number.POSITIVE_INFINITY : options.to;
  const { record, revision, isTarget, writtenAt } = await makeWhole(out, async (file) => {
    const restored = await inScratchDirectory((scratchDirectory) =>
      restoreTo({ catalog, records, to, scratchDirectory, file }),
    );
    // Founders begin with what they are handed, and nobody reads what is printed here.
    if (options.serve !== undefined && typeof options.to === 'number' && !restored.isTarget) {
      throw new UserError(`the backups do not lead to revision ${options.to}: ask for revision ${restored.revision}`);
    }
    return restored;
  });
  const { id, taken_at } = record;
  if (options.json) printJson({ file: out, id, revision, taken_at, written_at: writtenAt });
  else {
    printLines([
      `${out} holds revision ${revision}${writtenAt === null ? '' : `, as of ${writtenAt.toISOString()}`}`,
      ...(isTarget ? [] : [notTarget(options.to)]),
      `make a new cluster of it with: quorate snapshot restore ${out} --data-dir FOLDER`,
    ]);
  }
  const as_of = writtenAt?.toISOString() ?? taken_at;
  return { cluster_id: catalog.clusterId, backup: id, revision, as_of, is_target: isTarget };
}

export async function restoreAndServe(options: RestoreOptions, port: number): Promise<void> {
  const { out, tokenFile } = options;
  if (tokenFile === undefined) throw new UserError('--serve needs --token-file: a snapshot holds everything', 2);
  const token = await readToken(tokenFile);
  // After a restart the same file is handed out again: another restore could come to a later state than some have.
  const about = `${out}.json`;
  if (!existsSync(out)) await writeFile(about, JSON.stringify(await restore(options)));
  const server = await handOutSnapshot(out, token, port, await readFile(about, 'utf8').catch(() => undefined));
  printLines([`handing out ${out} on port ${port}`]);
  await once(interruption(), 'abort');
  server.close();
  server.closeAllConnections();
}

function notTarget(to: Moment | 'latest'): string {
  if (to === 'latest') return 'it is not the newest: the archived log has a gap there, and no backup after it';
  return `it is as near to ${to instanceof Date ? to.toISOString() : to} as the backups lead`;
}
