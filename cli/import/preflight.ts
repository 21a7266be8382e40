/** Predicts an import without changing a key. The members judge permissions and sizes, so no rule is repeated here. */

import { isTransientError } from '../../client/calls/retry.ts';
import type { Client } from '../../client/client.ts';
import { QuorateError, ReadOnlyUserError } from '../../client/errors.ts';
import { compare, operation } from '../../client/keys/transaction.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { countRequestBytes } from '../key-sync/run-step.ts';
import { batchesOf, EntryFailure, queryBatch, readExisting } from './batches.ts';
import type { Entry, Warn } from './entry.ts';
import { isWrite, OutcomePredictor, type Policy, type Prediction } from './outcome.ts';
import { MAX_PROBLEMS } from './problems.ts';
import type { Survey } from './survey.ts';

const KEYS_ONLY =
  'the listing has no values, so --overwrite would erase this one: list the keys without --keys-only. ' +
  'To empty a key on purpose, import {"key":"KEY","value":""}';

type Options = Policy & { readonly dryRun?: true };

export class Preflight {
  /** The entries that must not or cannot be written. The checks end once there are more than can be shown. */
  readonly failures: EntryFailure[] = [];
  readonly #client: Client;
  readonly #options: Options;
  readonly #warn: Warn;
  #acceptedBytes = 0;
  #areAllWritesRefused = false;

  constructor(client: Client, options: Options, warn: Warn) {
    this.#client = client;
    this.#options = options;
    this.#warn = warn;
  }

  /** Yields one batch at a time. A dry run gets all predictions, even after failures. @throws {EntryFailure} if an entry cannot be read */
  async *predict(entries: AsyncIterable<Entry>, survey: Survey): AsyncGenerator<readonly Prediction[]> {
    const predictor = new OutcomePredictor(this.#options, survey.mayRepeat);
    for await (const batch of batchesOf(entries)) {
      const existing = await readExisting(this.#client, batch);
      const predictions = batch.map((entry, index) => predictor.predict(entry, existing[index] ?? null));
      for (const { entry, outcome } of predictions) {
        if (outcome === 'overwritten' && survey.looksKeysOnly(entry) && !this.#isFull)
          this.failures.push(new EntryFailure(entry, new UserError(KEYS_ONLY)));
      }
      const writes = predictions.filter(({ outcome }) => isWrite(outcome)).map(({ entry }) => entry);
      await this.#checkPermissions(writes);
      await this.#checkSizes(writes);
      if ((this.#isFull || this.#areAllWritesRefused) && !this.#options.dryRun) return;
      yield predictions;
    }
  }

  get #isFull(): boolean {
    return this.failures.length > MAX_PROBLEMS;
  }

  async #checkPermissions(writes: readonly Entry[]): Promise<void> {
    for (let rest = writes; rest.length > 0 && !this.#isFull && !this.#areAllWritesRefused;) {
      const failure = await catchRefusal(assertWritable(this.#client, rest));
      if (failure === null) return;
      const isUserReadOnly = failure.cause instanceof ReadOnlyUserError;
      this.#areAllWritesRefused = isUserReadOnly || (failure.cause as QuorateError).code !== 'permission_denied';
      // Such a user only previews the import for another user.
      if (isUserReadOnly && this.#options.dryRun)
        this.#warn('the dry run cannot check write permissions, because this user is read-only');
      else this.failures.push(failure);
      rest = rest.slice(rest.indexOf(failure.entry) + 1);
    }
  }

  async #checkSizes(writes: readonly Entry[]): Promise<void> {
    const sized = writes.map((entry) => ({ entry, bytes: countRequestBytes(entry.key, entry.value) }));
    for (const { entry, bytes } of sized.sort((a, b) => b.bytes - a.bytes)) {
      if (bytes <= this.#acceptedBytes || this.#isFull) return;
      const failure = await catchRefusal(assertFits(this.#client, entry, bytes));
      if (failure === null) this.#acceptedBytes = bytes;
      else this.failures.push(failure);
    }
  }
}

/** An outage is no refusal, and ends the preflight. */
async function catchRefusal(check: Promise<void>): Promise<EntryFailure | null> {
  try {
    await check;
    return null;
  } catch (error) {
    if (!(error instanceof EntryFailure) || (error.cause instanceof QuorateError && isTransientError(error.cause)))
      throw error;
    return error;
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
