/** Predicts an import without changing a key. The members judge permissions and sizes, so no rule is repeated here. */
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { compare, operation } from '../../client/transaction.ts';
import { UserError } from '../../node/text/user-error.ts';
import { countRequestBytes } from '../rewind/run-step.ts';
import { batchesOf, EntryFailure, queryBatch, readExisting } from './batches.ts';
import type { Entry } from './entry.ts';
import { isWrite, OutcomePredictor, type Policy, type Prediction } from './outcome.ts';
import type { Survey } from './survey.ts';

const KEYS_ONLY =
  'the listing has no values, so --overwrite would erase this one: list the keys without --keys-only. ' +
  'To empty a key on purpose, import {"key":"KEY","value":""}';

/** @throws {EntryFailure} for an entry that must not or cannot be written */
export async function* preflight(
  client: Client,
  entries: AsyncIterable<Entry>,
  survey: Survey,
  policy: Policy,
): AsyncGenerator<Prediction> {
  const predictor = new OutcomePredictor(policy, survey.mayRepeat);
  let acceptedBytes = 0;
  for await (const batch of batchesOf(entries)) {
    const existing = await readExisting(client, batch);
    const predictions = batch.map((entry, index) => predictor.predict(entry, existing[index]?.valueBytes ?? null));
    const erasure = predictions.find(({ entry, outcome }) => outcome === 'overwritten' && survey.looksKeysOnly(entry));
    if (erasure !== undefined) throw new EntryFailure(erasure.entry, new UserError(KEYS_ONLY));
    const writes = predictions.filter(({ outcome }) => isWrite(outcome)).map(({ entry }) => entry);
    if (writes.length > 0) await assertWritable(client, writes);
    const sizes = writes.map(({ key, value }) => countRequestBytes(key, value));
    const largestBytes = Math.max(...sizes);
    if (largestBytes > acceptedBytes) {
      await assertFits(client, writes[sizes.indexOf(largestBytes)]!, largestBytes);
      acceptedBytes = largestBytes;
    }
    yield* predictions;
  }
}

/**
 * Members authorize both branches of a transaction, and one without comparisons never takes `else`. A delete needs the
 * same permission as a put, but neither counts against a quota nor can raise the NOSPACE alarm.
 */
async function assertWritable(client: Client, writes: readonly Entry[]): Promise<void> {
  await queryBatch(client, writes, (part) => ({ else: part.map(({ key }) => operation.delete(key)) }));
}

/** Members do not publish their size limit, so this sends a read that is as large as the write. */
async function assertFits(client: Client, entry: Entry, requestBytes: number): Promise<void> {
  const filler = 'x'.repeat(Math.max(0, requestBytes - entry.key.length));
  try {
    await queryBatch(client, [entry], () => ({ if: [compare.value(entry.key, '=', filler)] }));
  } catch (error) {
    const { cause } = error as Error;
    if (!(cause instanceof QuorateError) || cause.code !== 'too_large') throw error;
    const advice = 'shorten it, or raise --max-request-size (quorate etcd: --max-request-bytes)';
    throw new EntryFailure(
      entry,
      new UserError(`the entry of ${requestBytes} bytes is too large for the members: ${advice}`),
    );
  }
}
