/** `quorate export` */
import { once } from 'node:events';
import type { Command } from 'commander';
import { jsonField } from '../../client/bytes.ts';
import { CompactedError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { parseKey } from '../arguments/keys.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { EXPORT_BEGIN, EXPORT_END } from '../import/entries.ts';
import { Progress } from '../terminal/output.ts';
import { unicodeEscapes } from '../terminal/printable.ts';
import { parsePositive } from '../terminal/values.ts';

type ExportOptions = ConnectionOptions & { readonly revision?: number; readonly serializable?: true };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[PREFIX]', 'export the keys that start with PREFIX (default: all keys)', parseKey)
      .option('--revision <N>', 'export this past revision', parsePositive)
      .option(
        '--serializable',
        'read the local state of a member; possibly stale, but also works on a replaced cluster',
      )
      .addHelpText(
        'after',
        `
Writes the keys and values of one revision to standard output, as one JSON object per line. The first and the last line
let quorate import detect a truncated file. History, leases, users and quotas are not exported; a snapshot has them.

Examples:
  quorate export config/ > config.jsonl
  quorate export config/ | quorate import - --to-prefix staging/`,
      )
      .action((prefix: string | undefined, options: ExportOptions) => exportKeys(prefix ?? '', options)),
    '30s',
  );
}

async function exportKeys(prefix: string, options: ExportOptions): Promise<void> {
  const client = await connect(options);
  // A progress line would overwrite the keys on a terminal.
  const progress = process.stdout.isTTY ? null : new Progress();
  let { revision } = options;
  const consistency = options.serializable ? 'serializable' : 'linearizable';
  let exported = 0;
  try {
    for await (const page of client.pages({ prefix, revision, consistency, count: false })) {
      revision ??= page.revision;
      if (exported === 0) await writeLines([{ ...EXPORT_BEGIN, ...jsonField('prefix', prefix), revision }]);
      await writeLines(page.items);
      exported += page.items.length;
      progress?.show(`exported ${exported} keys`);
    }
  } catch (error) {
    if (exported === 0) throw error;
    progress?.done(`the export is incomplete: it stopped after ${exported} keys`);
    if (!(error instanceof CompactedError)) throw error;
    throw new UserError(
      `revision ${revision} was compacted during the export: run it again, or raise --auto-compaction-retention on the members`,
      1,
      error.code,
    );
  }
  await writeLines([EXPORT_END]);
  progress?.done(`exported ${exported} ${exported === 1 ? 'key' : 'keys'} at revision ${revision}`);
}

/** The output is ASCII, because PowerShell converts redirected output with a legacy code page. */
async function writeLines(records: readonly object[]): Promise<void> {
  const text = records.map((record) => `${JSON.stringify(record)}\n`).join('');
  if (!process.stdout.write(text.replace(/[^\n -~]+/g, unicodeEscapes))) await once(process.stdout, 'drain');
}
