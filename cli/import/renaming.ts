/** Applies `--from-prefix` and `--to-prefix`. Pure. */
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import type { Entry, Warn } from './entry.ts';

/** `toPrefix` replaces `fromPrefix`, which defaults to the prefix of an export. */
export type Renaming = { readonly fromPrefix?: string; readonly toPrefix?: string };

export async function* renameEntries(
  entries: AsyncIterable<Entry> | Iterable<Entry>,
  name: string,
  { fromPrefix, toPrefix }: Renaming,
  warn?: Warn,
): AsyncGenerator<Entry> {
  let hasWarned = false;
  for await (const entry of entries) {
    const mistake = (why: string) => new UserError(`${name}, ${entry.position}: ${why}`);
    let { key, exportPrefix } = entry;
    if (toPrefix !== undefined) {
      const from = Buffer.from(fromPrefix ?? entry.exportPrefix ?? '');
      if (toPrefix === '' && from.length === 0)
        throw new UserError(
          `--to-prefix is empty, and ${name} has no prefix to strip: specify a prefix, or omit the flag`,
          2,
        );
      if (!key.subarray(0, from.length).equals(from))
        throw mistake(`key '${printable(key)}' does not start with '${printable(from)}': correct --from-prefix`);
      key = Buffer.concat([Buffer.from(toPrefix), key.subarray(from.length)]);
      exportPrefix &&= Buffer.concat([Buffer.from(toPrefix), exportPrefix.subarray(from.length)]);
      // Consul exports the directory itself as an empty key.
      if (key.length === 0 && entry.value.length === 0 && from.toString().endsWith('/')) continue;
      if (warn !== undefined && !hasWarned && misplacesSlash(from.toString(), toPrefix, entry.key.toString())) {
        hasWarned = true;
        warn(`'${printable(entry.key)}' becomes '${printable(key)}': check the slash at the end of --to-prefix`);
      }
    }
    if (key.length === 0) throw mistake('the key is empty, or would be empty with this --to-prefix');
    yield { ...entry, key, ...(exportPrefix && { exportPrefix }) };
  }
}

function misplacesSlash(from: string, to: string, key: string): boolean {
  // Under --depth 0, the key is empty, and the prefix is the whole new key.
  if (to === '' || key === '') return false;
  if (from !== '') return from.endsWith('/') !== to.endsWith('/');
  return key.startsWith('/') ? to.endsWith('/') : /[\p{L}\p{N}]$/u.test(to);
}
