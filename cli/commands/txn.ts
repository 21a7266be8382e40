/** `quorate txn` */
import type { Command } from 'commander';
import type { ApiTxn } from '../../client/api/keys.ts';
import type { TxnResponse, TxnResult } from '../../client/keys/transaction.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { readDocument } from '../terminal/input.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[FILE]', 'JSON file; if omitted or -, standard input')
      .addHelpText(
        'after',
        `
The input is one JSON object. If all comparisons in "if" are true, the operations in "then" run; otherwise those in "else"
run. The operations are applied atomically at one revision.

  if     [{key, exists: true} | {key, FIELD: operand, comparison}]
  then,  [{put: {key, value, lease, prev}} | {delete: {key, prefix, prev}} | {increment: {key, by, max, ttl_seconds}}
  else    | {get: {key, prefix, limit, keys_only, count_only}} | {txn: {if, then, else}}]

FIELD is one of value, create_revision, mod_revision, version or lease. "comparison" is "=" (the default), "!=", "<" or ">".
A key that does not exist has version 0.

For binary data, use key_base64 and value_base64. The exit code is 0 for both branches; the first output line names the branch.
"get" prints one line per key. Keys and values with newlines, tabs or other control characters are printed as JSON strings.

Examples:
  quorate txn transfer.json
  quorate txn <<'JSON'
  {"if":   [{"key": "leader", "version": 0}],
   "then": [{"put": {"key": "leader", "value": "me"}}],
   "else": [{"get": {"key": "leader"}}]}
  JSON`,
      )
      .action(txn),
  );
}

async function txn(file: string | undefined, options: ConnectionOptions): Promise<void> {
  const text = await readDocument(file ?? '-');
  let transaction: ApiTxn;
  try {
    transaction = JSON.parse(text) as ApiTxn;
  } catch (error) {
    throw new UserError(
      `the transaction is not JSON: ${(error as Error).message.replaceAll('\n', ' ')}; see quorate txn --help`,
    );
  }
  const client = await connect(options);
  const response = await warnIfUnknown(
    'the transaction may have been applied: check its keys with quorate get',
    (call) => client.txn(transaction, call),
  );
  if (options.json) printJson(response);
  else printLines(describe(response));
}

function describe({ succeeded, revision, results }: TxnResponse): string[] {
  return [`${succeeded ? 'then' : 'else'}, revision ${revision}`, ...results.flatMap(describeResult)];
}

function describeResult(result: TxnResult): string[] {
  switch (result.kind) {
    case 'put':
      return [`put at revision ${result.put.revision}`];
    case 'increment':
      return [`${result.increment.limited ? 'limited at' : 'incremented to'} ${result.increment.value}`];
    case 'delete':
      return [`deleted ${result.delete.deleted}`];
    case 'get': {
      const { items, count } = result.get;
      return items.length === 0
        ? [`found ${count}`]
        : items.map(({ keyBytes, valueBytes }) => `${printable(keyBytes)}\t${printable(valueBytes)}`);
    }
    case 'txn':
      return describe(result.txn).map((line) => `  ${line}`);
  }
}
