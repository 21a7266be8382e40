/** What is known of a backup that was proved. It is stored as JSON beside the backup, and printed as it is stored. */
import { z } from 'zod';
import { BackupError } from '../error.ts';

/** The newest format of records; this build reads all up to it. */
export const RECORD_FORMAT = 1;

const proofSchema = z.discriminatedUnion('kind', [
  /** Its keys are those that a quorum of the members had at its revision. It took them this long to tell. */
  z.object({ kind: z.literal('compared'), took_ms: z.number().nonnegative() }),
  /** It was read back whole and opened. Why members were not asked, or could not tell. */
  z.object({ kind: z.literal('read back'), reason: z.string() }),
]);

const recordSchema = z.object({
  format: z.number().int().min(1),
  id: z.string(),
  cluster_id: z.string(),
  /** The revision and the index of the log whose state the backup holds. */
  revision: z.number().int().nonnegative(),
  index: z.number().int().nonnegative(),
  /** When the snapshot was taken. */
  taken_at: z.iso.datetime(),
  /** Of the snapshot. */
  size_bytes: z.number().int().positive(),
  /** Of the object that holds it, whose SHA-256 tells whether it is still the one that was proved. */
  stored_bytes: z.number().int().positive(),
  stored_sha256: z.string().regex(/^[0-9a-f]{64}$/),
  proof: proofSchema,
});

export type Proof = z.infer<typeof proofSchema>;
export type BackupRecord = z.infer<typeof recordSchema>;

export class RecordUnreadable extends BackupError {}

/** @throws RecordUnreadable when it is damaged, or of a newer format */
export function parseRecord(name: string, text: string): BackupRecord {
  try {
    const value: unknown = JSON.parse(text);
    const { format } = recordSchema.pick({ format: true }).parse(value);
    if (format <= RECORD_FORMAT) return recordSchema.parse(value);
  } catch (error) {
    throw new RecordUnreadable(`${name} is corrupt or is not a backup record: remove it`, { cause: error });
  }
  throw new RecordUnreadable(`${name} was written by a newer version of Quorate: use that version`);
}
