/** `quorate snapshot salvage` */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { CannotSalvage, type Loss, salvage } from '../../node/restore/salvage/salvage.ts';
import { createAtomically, withTemporary } from '../../platform/process/atomic-files.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { printLines } from '../terminal/output.ts';

export async function salvageSnapshot(file: string, dataDirectory: string): Promise<void> {
  if (existsSync(file)) {
    throw new UserError(`${file} already exists, and snapshots are never overwritten: choose another name`);
  }
  let lossCount = 0;
  const onLoss = (loss: Loss): void => {
    lossCount += 1;
    printLines([describe(loss)]);
  };
  const { keyCount, revision } = await createAtomically(file, (unfinished) =>
    withTemporary(`${file}.rows`, (scratchDirectory) =>
      salvage({ dataDirectory: resolve(dataDirectory), file: unfinished, scratchDirectory, onLoss }),
    ),
  ).catch((error: unknown) => {
    throw error instanceof CannotSalvage ? new UserError(error.message) : error;
  });
  const outcome = lossCount === 0 ? 'no key was lost' : 'review the losses above before you restore it';
  printLines([`saved ${keyCount} keys at revision ${revision} to ${file}: ${outcome}`]);
}

function describe(loss: Loss): string {
  switch (loss.kind) {
    case 'Value':
      return `lost: ${quoted(loss.key)}`;
    case 'Lease':
      return `kept without its lease: ${quoted(loss.key)}`;
    case 'Range':
      return `missing, outdated or deleted keys are possible from ${bound(loss.from)} to ${loss.to.length === 0 ? 'the end' : bound(loss.to)}`;
    case 'Log':
      return `the Raft log is damaged: writes after revision ${loss.revision} are lost`;
  }
}

/** Leaves out the padding from the search for a gap's end. */
function bound(key: Buffer): string {
  return quoted(key.subarray(0, key.findLastIndex((byte) => byte > 1) + 1));
}

function quoted(key: Buffer): string {
  return JSON.stringify(key.toString());
}
