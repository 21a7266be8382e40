/**
 * Groups changes into steps. A step is one transaction and creates one revision, unless the cluster's limits force it
 * to be split.
 */

import type { ApiTxn } from '../../client/api/keys.ts';
import { jsonField } from '../../client/bytes.ts';
import type { KeyValue } from '../../client/keys/key-value.ts';
import { compare, operation } from '../../client/keys/transaction.ts';
import type { Change } from './changes.ts';

/** The parts of a change that its transaction needs. `wanted` is the state to write. */
export type Write = Pick<Change, 'key' | 'modRevision'> & {
  readonly wanted: Pick<KeyValue, 'valueBytes' | 'lease'> | null;
};

/** The changes of one step; never empty. */
export type Step = readonly Write[];

/** The defaults of `--max-txn-operations` and `--max-request-size`. */
export const MAX_OPERATIONS = 128;
export const MAX_BYTES = 1.5 * 1024 * 1024;

/**
 * Groups changes in order. A change that is too large for any transaction is a step of its own.
 * @param maxPuts the maximum number of puts per step; null for no limit
 */
export async function* stepsOf(
  changes: AsyncIterable<Write> | Iterable<Write>,
  maxPuts: number | null,
): AsyncGenerator<Step, void, void> {
  let step: Write[] = [];
  let stepBytes = 0;
  for await (const change of changes) {
    const bytes = transactionBytes([change]);
    const isFull =
      step.length === MAX_OPERATIONS || (maxPuts !== null && change.wanted !== null && putsIn(step) === maxPuts);
    if (isFull || (step.length > 0 && stepBytes + bytes > MAX_BYTES)) {
      yield step;
      step = [];
      stepBytes = 0;
    }
    step.push(change);
    stepBytes += bytes;
  }
  if (step.length > 0) yield step;
}

export function putsIn(step: Step): number {
  return step.filter(({ wanted }) => wanted !== null).length;
}

/** Whether the step fits into a transaction. Only a step with a single change can be too large. */
export function fitsTransaction(step: Step): boolean {
  return transactionBytes(step) <= MAX_BYTES;
}

/** Builds a transaction that applies the step if no key has changed, and otherwise reads the keys. */
export function transactionOf(step: Step): ApiTxn {
  return {
    if: step.map(({ key, modRevision }) => compare.modRevision(key, '=', modRevision)),
    then: step.map(({ key, wanted }) =>
      wanted === null
        ? operation.delete(key)
        : operation.put(key, wanted.valueBytes, wanted.lease === null ? {} : { lease: wanted.lease }),
    ),
    else: step.map(({ key }) => ({ get: { ...jsonField('key', key), keys_only: true } })),
  };
}

/** The size of the transaction as JSON, an upper bound for the bytes that members count. */
function transactionBytes(step: Step): number {
  return Buffer.byteLength(JSON.stringify(transactionOf(step)));
}
