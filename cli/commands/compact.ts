/** `quorate compact` */
import type { Command } from 'commander';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { parsePositive } from '../terminal/values.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument(
        '<REVISION>',
        'oldest revision to keep; versions overwritten or deleted before it are discarded',
        parsePositive,
      )
      .addHelpText(
        'after',
        `
Examples:
  quorate compact 5000`,
      )
      .action(compact),
  );
}

async function compact(revision: number, options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  const response = await warnIfUnknown(
    'the history may have been compacted: check compacted_revision in quorate status --json',
    (call) => client.compact(revision, call),
  );
  if (options.json) printJson(response);
  else printLines([`history now starts at revision ${response.compacted_revision}`]);
}
