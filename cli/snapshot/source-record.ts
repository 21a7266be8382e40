/**
 * Lets a restarted command reuse the snapshot file that it has already created, and no other file. The record
 * `FILE.source` names the request and the snapshot by their hashes, so it contains no secrets.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import * as z from 'zod';
import { createAtomically, withTemporary, writeAtomically } from '../../platform/process/atomic-files.ts';
import { syncFile } from '../../platform/process/sync-file.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { readDocument } from '../terminal/input.ts';
import { verifyNativeSnapshot } from './verify.ts';

const MAX_RECORD_BYTES = 64 << 10;

const schema = z.object({
  request_sha256: z.string(),
  /** As `quorate snapshot status` shows it. */
  snapshot_hash: z.string(),
  report: z.record(z.string(), z.unknown()),
});
type SourceRecord = z.output<typeof schema>;

/** Describes a snapshot to the user or the operator. */
export type Report = SourceRecord['report'];

/** Writes the snapshot to a temporary path. */
type Create = (unfinished: string) => Promise<{ readonly hash: string; readonly report: Report }>;
type Outcome = { readonly isNew: boolean; readonly report: Report };

/**
 * Creates a snapshot file, unless an identical request has already created it.
 * @param request everything that determines the snapshot, as a JSON value
 * @throws UserError if another file is in the way
 */
export async function createOnce(file: string, request: unknown, create: Create): Promise<Outcome> {
  const recordFile = `${file}.source`;
  const request_sha256 = createHash('sha256').update(JSON.stringify(request)).digest('hex');
  const record = await readRecord(recordFile);
  if (existsSync(file)) {
    if (record?.request_sha256 !== request_sha256) throw inTheWay(file, 'was not created from this source');
    if ((await hashOf(file)) !== record.snapshot_hash) throw inTheWay(file, 'has changed since it was created');
    return { isNew: false, report: record.report };
  }
  if (record === null && existsSync(recordFile)) throw inTheWay(recordFile, 'is not the record of a snapshot');
  return createAtomically(file, async (unfinished) => {
    const { hash: snapshot_hash, report } = await create(unfinished);
    // The file gets its name last, so that no crash leaves it incomplete or without its record.
    await sync(unfinished);
    const text = JSON.stringify({ request_sha256, snapshot_hash, report } satisfies SourceRecord);
    await writeAtomically(recordFile, text, 0o600);
    return { isNew: true, report };
  });
}

/**
 * Like `createOnce`, for a source that may have changed. It creates the snapshot again, to compare it with the file.
 * @throws UserError if they differ
 */
export async function createOrCompare(file: string, request: unknown, create: Create): Promise<Outcome> {
  const outcome = await createOnce(file, request, create);
  if (outcome.isNew) return outcome;
  const { hash, report } = await withTemporary(`${file}.unfinished`, create);
  if (hash !== (await hashOf(file))) throw inTheWay(file, 'differs from the snapshot that the source has now');
  return { isNew: false, report };
}

function inTheWay(file: string, why: string): UserError {
  return new UserError(`${file} already exists, and ${why}: remove it, or choose another file`);
}

/** Null if the file is missing or is not a record. */
async function readRecord(file: string): Promise<SourceRecord | null> {
  try {
    if ((await stat(file)).size > MAX_RECORD_BYTES) return null;
    return schema.parse(JSON.parse(await readDocument(file)));
  } catch {
    return null;
  }
}

/** Null if the file is not an intact snapshot. */
async function hashOf(file: string): Promise<string | null> {
  try {
    return (await verifyNativeSnapshot(file)).hash;
  } catch (error) {
    if (error instanceof UserError) return null;
    throw error;
  }
}

async function sync(file: string): Promise<void> {
  const handle = await open(file, 'r');
  await syncFile(handle).finally(() => handle.close());
}
