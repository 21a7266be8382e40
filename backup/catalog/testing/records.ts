/** Backup records for tests. */
import { backupId } from '../backup-id.ts';
import type { BackupRecord } from '../record.ts';

export function compared(given: Partial<BackupRecord> = {}): BackupRecord {
  const { revision = 7, taken_at = '2026-12-23T10:00:00.000Z' } = given;
  return {
    format: 1,
    id: backupId(revision, new Date(taken_at)),
    cluster_id: 'c1',
    revision,
    index: revision,
    taken_at,
    size_bytes: 100,
    stored_bytes: 50,
    stored_sha256: '0'.repeat(64),
    proof: { kind: 'compared', took_ms: 10 },
    timeline: 1,
    ...given,
  };
}

export function readBack(given: Partial<BackupRecord> = {}): BackupRecord {
  return compared({ proof: { kind: 'read back', reason: 'no member answered' }, ...given });
}
