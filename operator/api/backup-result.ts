/**
 * The annotation that records the result of a RaftBackup. Restore tools such as Velero drop the status, but keep
 * annotations. Without it, a restored RaftBackup would run again, and its backup would displace an older one.
 */
import * as z from 'zod';
import { raftBackupStatus } from './backup.ts';

const schema = z.object({ name: z.string(), uid: z.string(), createdMs: z.number(), status: raftBackupStatus });

export type BackupResult = z.output<typeof schema>;

export function encodeBackupResult({ name, uid, createdMs, status }: BackupResult): string {
  return JSON.stringify({ name, uid, createdMs, status });
}

/** Null if the annotation is missing or invalid, or was copied from a RaftBackup with another name. */
export function parseBackupResult(annotation: string | undefined, name: string): BackupResult | null {
  try {
    const result = schema.parse(JSON.parse(annotation ?? ''));
    return result.name === name ? result : null;
  } catch {
    return null;
  }
}
