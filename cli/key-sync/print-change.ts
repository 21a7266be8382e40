/** Lists one change of an import, a rewind or a revert. */
import { jsonField } from '../../client/bytes.ts';
import { printJson, printLines, printWarning } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { diffJson } from './json-diff.ts';
import type { SyncOptions } from './sync-options.ts';

export type ListedChange = {
  readonly label: string;
  readonly key: Uint8Array;
  /** The JSON fields that precede the values. */
  readonly fields: object;
  /** Null where the key does not exist. */
  readonly oldValue: Uint8Array | null;
  readonly newValue: Uint8Array | null;
};

/** The key's owner keeps renewing its lease, and expects the key to end with it. */
export function warnOfRemovedLease(key: Uint8Array): void {
  printWarning(`'${printable(key)}' has a lease, and this change makes it permanent`);
}

/** Values may be secrets, so only `--diff` prints them. */
export function printChange(change: ListedChange, { json, diff }: Pick<SyncOptions, 'json' | 'diff'>): void {
  const { label, key, fields } = change;
  const [oldValue, newValue] = diff ? [change.oldValue, change.newValue] : [null, null];
  if (json) {
    printJson({
      ...fields,
      ...(oldValue && jsonField('old_value', oldValue)),
      ...(newValue && jsonField('new_value', newValue)),
    });
    return;
  }
  // People also review a diff in a log, so values always appear as on a terminal, where a trailing space is visible.
  const lines = (oldValue && newValue && diffJson(oldValue, newValue)) ?? [
    ...(oldValue === null ? [] : [`- ${printable(oldValue, true)}`]),
    ...(newValue === null ? [] : [`+ ${printable(newValue, true)}`]),
  ];
  printLines([`${label}\t${printable(key)}`, ...lines.map((line) => `\t${line}`)]);
}
