/** `quorate backup restore` */

import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { stat, writeFile } from 'node:fs/promises';
import { type Restored, restore as restoreTo } from '../../backup/log/restore.ts';
import { serveSnapshot } from '../../backup/snapshots/snapshot-server.ts';
import { createAtomically } from '../../platform/process/atomic-files.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { readToken } from '../connection.ts';
import { interruption } from '../interruption.ts';
import type { Moment } from '../moment.ts';
import { createOnce, type Report } from '../snapshot/source-record.ts';
import { verifyNativeSnapshot } from '../snapshot/verify.ts';
import { printJson, printLines, printWarning } from '../terminal/output.ts';
import { catalogs } from './catalogs.ts';
import type { TimelineOptions } from './options.ts';
import { withRestoreOptions } from './restore-options.ts';
import { retryBriefly } from './retry-policies.ts';
import { assertFits, baseSizeBytes } from './volume-size.ts';

export type RestoreOptions = TimelineOptions & {
  to: Moment | 'latest';
  out: string;
  serve?: number;
  tokenFile?: string;
  reportFile?: string;
  /** The size of the members' volumes, which the state must fit. */
  volumeBytes?: number;
};

export async function restore(options: RestoreOptions): Promise<void> {
  const { out } = options;
  if (existsSync(out)) throw new UserError(`${out} already exists: remove it, or choose another --out`);
  print(await createAtomically(out, (file) => restoreInto(file, options)), options);
}

export async function restoreAndServe(options: RestoreOptions, port: number): Promise<void> {
  const { out, tokenFile } = options;
  if (tokenFile === undefined)
    throw new UserError("--serve requires --token-file, because the snapshot contains all of the cluster's data", 2);
  const token = await readToken(tokenFile);
  const report = await restoreOnce(options);
  const server = await serveSnapshot(out, token, port, JSON.stringify(report));
  printLines([`serving ${out} on port ${port}`]);
  await once(interruption(), 'abort');
  server.close();
  server.closeAllConnections();
}

/** Restores the file that the same command with `--serve` then serves, and tells the operator what it contains. */
export async function restoreAndReport(options: RestoreOptions, reportFile: string): Promise<void> {
  // The restore retries for ten minutes, during which the operator could not show that the destination is unavailable.
  if (!existsSync(options.out)) await catalogs(options, retryBriefly);
  await writeFile(reportFile, JSON.stringify(await restoreOnce(options)));
}

/**
 * After a restart, reuses the file. A second restore could produce a later state, which would differ from the snapshot
 * that some members have already fetched.
 */
async function restoreOnce(options: RestoreOptions): Promise<Report> {
  const { from, clusterId, timeline, to, out } = options;
  const { report } = await createOnce(out, [from, clusterId, timeline, to], async (file) => {
    const restored = await restoreInto(file, options);
    print(restored, options);
    return { hash: (await verifyNativeSnapshot(file)).hash, report: reportOf(restored) };
  });
  return report;
}

type RestoredFile = Restored & { readonly liveTimeline: number };

function restoreInto(file: string, options: RestoreOptions): Promise<RestoredFile> {
  return withRestoreOptions(options, async (restoreOptions, liveTimeline) => {
    // Kubernetes evicts a pod that exceeds its scratch space, so the first check precedes the download.
    assertFits(baseSizeBytes(restoreOptions.records, restoreOptions.to), options.volumeBytes);
    const restored = await restoreTo({ ...restoreOptions, file });
    assertFits((await stat(file)).size, options.volumeBytes);
    return { ...restored, liveTimeline };
  });
}

function print({ record, revision, writtenAt, warning, liveTimeline }: RestoredFile, options: RestoreOptions): void {
  const { id, taken_at, timeline } = record;
  const { out } = options;
  if (warning !== null) printWarning(warning);
  if (options.json) {
    printJson({ file: out, id, revision, taken_at, written_at: writtenAt, timeline, is_target: true });
    return;
  }
  printLines([
    `${out} contains revision ${revision}${writtenAt === null ? '' : `, as of ${writtenAt.toISOString()}`}`,
    ...(timeline === liveTimeline
      ? []
      : [`this state is from timeline ${timeline}; the live timeline is ${liveTimeline}`]),
    `create a new cluster from it with: quorate snapshot restore ${out} --data-dir DIR`,
  ]);
}

/** Describes the restore to the clients that fetch the snapshot. */
function reportOf({ record, revision, writtenAt, warning }: Restored): Report {
  const as_of = writtenAt?.toISOString() ?? record.taken_at;
  return {
    cluster_id: record.cluster_id,
    backup: record.id,
    timeline: record.timeline,
    revision,
    as_of,
    ...(warning === null ? {} : { warning }),
  };
}
