/** The metadata of a verified backup. It is stored as JSON next to the snapshot, and printed unchanged. */

import * as z from 'zod';
import { type Lineage, unknownLineage } from '../../node/store/cluster/index.ts';
import { decodeLineage } from '../../node/store/codec/index.ts';
import { BackupError } from '../error.ts';

/** The newest record format. This build reads it and all earlier ones. */
export const RECORD_FORMAT = 1;

const verificationSchema = z.discriminatedUnion('kind', [
  /**
   * The backup's keys match those of a quorum at its revision. `took_ms` is how long the members took to compute their
   * hash.
   */
  z.object({ kind: z.literal('compared'), took_ms: z.number().nonnegative() }),
  /** The backup was read back and opened, but not compared with the members. `reason` says why. */
  z.object({ kind: z.literal('read back'), reason: z.string() }),
]);

/** An encoded lineage. Parsing throws if it cannot be decoded. */
export const lineageSchema = z.string().refine(decodeLineage);

const recordSchema = z.object({
  format: z.number().int().min(1),
  id: z.string(),
  cluster_id: z.string(),
  /** NAMESPACE/NAME of the RaftCluster. Only the operator's pods write it. */
  raft_cluster: z.string().exactOptional(),
  /** The revision and the log index of the backup's state. */
  revision: z.number().int().nonnegative(),
  index: z.number().int().nonnegative(),
  taken_at: z.iso.datetime(),
  /** The size of the uncompressed snapshot. */
  size_bytes: z.number().int().positive(),
  /** The size and SHA-256 of the stored object. The hash reveals whether the object was replaced after verification. */
  stored_bytes: z.number().int().positive(),
  stored_sha256: z.string().regex(/^[0-9a-f]{64}$/),
  proof: verificationSchema,
  /** If absent, only the snapshot's header shows it. */
  encrypted: z.boolean().exactOptional(),
  /** See timelines/timelines.ts. Releases before 0.3.0 do not write these fields. */
  timeline: z.int().min(1).default(1),
  sequence: z.int().exactOptional(),
  lineage: lineageSchema.exactOptional(),
});

export type Verification = z.infer<typeof verificationSchema>;
export type BackupRecord = z.infer<typeof recordSchema>;

export class RecordUnreadable extends BackupError {}

/** Unlike a corrupt record, one in an archive tier can be made readable again. */
export class RecordOffline extends RecordUnreadable {}

/** @throws RecordUnreadable if the record is corrupt or has a newer format */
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

export function lineageOf({ lineage, index }: BackupRecord): Lineage {
  return lineage === undefined ? unknownLineage(index) : decodeLineage(lineage);
}
