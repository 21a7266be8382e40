/** `quorate ls` */
import type { Command } from 'commander';
import { jsonField } from '../../client/bytes.ts';
import { parseKey } from '../arguments/keys.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { printOutcome } from '../terminal/output.ts';

/** A directory that fills the rest of a page is skipped, so larger pages would mostly be discarded. */
const PAGE_KEYS = 250;

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[PREFIX]', 'the prefix to list (default: the top level)', parseKey)
      .addHelpText(
        'after',
        `
Prints the keys that start with PREFIX, up to the next slash. Keys that continue after that slash share one line.

Examples:
  quorate ls
  quorate ls config/`,
      )
      .action((prefix: string | undefined, options: ConnectionOptions) => list(prefix ?? '', options)),
  );
}

async function list(prefix: string, options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  let from: Buffer | undefined;
  let revision: number | undefined;
  for (let hasMore = true; hasMore;) {
    const range = { prefix, from, revision, keysOnly: true, limit: PAGE_KEYS, count: false } as const;
    const page = (await client.pages(range).next()).value!;
    revision ??= page.revision;
    hasMore = page.more;
    for (const item of page.items) {
      const key = Buffer.from(item.keyBytes);
      if (from !== undefined && key.compare(from) < 0) continue;
      const slash = key.indexOf('/', Buffer.byteLength(prefix));
      const name = slash < 0 ? key : key.subarray(0, slash + 1);
      printOutcome(options, jsonField(slash < 0 ? 'key' : 'prefix', name), [name]);
      // The digit 0 follows the slash, so this skips the whole directory.
      from = Buffer.concat(slash < 0 ? [key, Buffer.of(0)] : [key.subarray(0, slash), Buffer.from('0')]);
    }
  }
}
