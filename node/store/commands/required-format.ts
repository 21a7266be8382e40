import { FORMAT, INCREMENT_FORMAT, PUT_THEN_DELETE_FORMAT, RAISE_REVISION_FORMAT } from '../../formats/data-formats.ts';
import { findDuplicateWrite } from './duplicate-writes.ts';
import { incrementsOf } from './increments.ts';
import type { Command, Txn, TxnOperation } from './types.ts';

/** The data format that the cluster must have before the command enters the log. */
export function requiredFormatOf(command: Command): number {
  if (incrementsOf(command).length > 0) return INCREMENT_FORMAT;
  if (command.kind === 'Txn' && nestsTwo(command) && findDuplicateWrite(command, FORMAT) !== null)
    return PUT_THEN_DELETE_FORMAT;
  return command.kind === 'RaiseRevision' ? RAISE_REVISION_FORMAT : FORMAT;
}

/** Whether any branch has two nested transactions. Only then do the formats disagree on duplicates. */
function nestsTwo({ success, failure }: Txn): boolean {
  return hasTwoTxns(success) || hasTwoTxns(failure);
}

function hasTwoTxns(branch: readonly TxnOperation[]): boolean {
  const nested = branch.filter((operation) => operation.kind === 'Txn');
  return nested.length > 1 || nested.some(nestsTwo);
}
