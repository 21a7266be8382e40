/** Runs one step (one transaction), unless one of its keys has changed since it was read. */

import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';
import { fitsTransaction, type Step, transactionOf, type Write } from './steps.ts';

const MAY_HAVE_CHANGED = 'the last changes may have been applied: repeat the command to apply any that remain';

/** Members accept 64 KiB for the URL and the headers together. */
const MAX_URL_KEY_BYTES = 60 * 1024;

/**
 * @returns the revision of the step
 * @throws UserError naming the keys that have changed, in which case the step is not applied
 */
export async function runStep(client: Client, step: Step): Promise<number> {
  const change = step[0]!;
  if (step.length > 1 || change.wanted === null || !fitsUrl(change.key)) return runTogether(client, step);
  if (!fitsTransaction(step)) return putAlone(client, change);
  return runTogether(client, step).catch((error: unknown) => {
    // The members' limit can be below the default.
    if (error instanceof QuorateError && error.code === 'too_large') return putAlone(client, change);
    throw error;
  });
}

/** The lowest `--max-request-size` at which `runStep` can write the value. A transaction has the key three times. */
export function countRequestBytes(key: Uint8Array, value: Uint8Array): number {
  return value.length + (fitsUrl(key) ? 0 : 3 * key.length);
}

function fitsUrl(key: Uint8Array): boolean {
  const escaped = Buffer.from(key)
    .toString('latin1')
    .replace(/[^\w.~-]/g, '%XX');
  return escaped.length <= MAX_URL_KEY_BYTES;
}

async function runTogether(client: Client, step: Step): Promise<number> {
  const { succeeded, revision, results } = await warnIfUnknown(MAY_HAVE_CHANGED, (call) =>
    client.txn(transactionOf(step), call),
  );
  if (succeeded) return revision;
  const changed = step.filter(({ modRevision }, index) => {
    const result = results[index]!;
    return result.kind !== 'get' || (result.get.items[0]?.modRevision ?? 0) !== modRevision;
  });
  throw changedSince(changed);
}

/** A value of the maximum size does not fit into a JSON transaction, so it needs a plain put. */
async function putAlone(client: Client, change: Write): Promise<number> {
  const { key, modRevision, wanted } = change;
  const condition = modRevision === 0 ? { ifAbsent: true } : { ifRevision: modRevision };
  try {
    return (
      await warnIfUnknown(MAY_HAVE_CHANGED, (call) =>
        client.put(key, wanted!.valueBytes, { ...call, ...condition, lease: wanted!.lease ?? undefined }),
      )
    ).revision;
  } catch (error) {
    throw error instanceof QuorateError && error.code === 'precondition_failed' ? changedSince([change]) : error;
  }
}

export function changedSince(changes: readonly Pick<Write, 'key'>[]): UserError {
  const named = changes.slice(0, 5).map(({ key }) => `'${printable(key)}'`);
  const others = changes.length > named.length ? ` and ${changes.length - named.length} more` : '';
  return new UserError(
    `${named.join(', ')}${others} changed in the meantime, so this transaction was not applied: run the command again`,
    1,
    'precondition_failed',
  );
}
