/** Verifies a snapshot file in Quorate's format. */
import type { SnapshotSummary } from '../../node/restore/restore-snapshot.ts';
import { UserError } from '../../platform/text/user-error.ts';

export async function verifyNativeSnapshot(file: string): Promise<SnapshotSummary> {
  const { verifySnapshot } = await import('../../node/restore/restore-snapshot.ts');
  try {
    return await verifySnapshot(file);
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'SnapshotDamaged') throw error;
    throw new UserError(`${error.message}. Copy the file again, or save a new snapshot`);
  }
}

/** The revision whose data a snapshot holds, which is the only one that a user should see. */
export function dataRevisionOf({ revision, dataRevision = revision }: SnapshotSummary['header']): number {
  return dataRevision;
}
