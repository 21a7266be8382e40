import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import type { Entry } from './entry.ts';

/**
 * Under `--depth`, an object is written as a whole. Excluding one of its names would have no effect, and the import
 * would overwrite the setting that the user meant to keep.
 *
 * @throws {UserError} if an exclusion points into the value of an entry
 */
export async function assertSplitsNoValue(excluded: readonly string[], entries: AsyncIterable<Entry>): Promise<void> {
  for await (const { key, value } of entries) {
    const start = key.toString().replace(/\/?$/, '/');
    const inner = excluded.find((text) => text.startsWith(start) && text !== start);
    if (inner !== undefined && value.toString('latin1', 0, 1) === '{') {
      throw new UserError(
        `--exclude '${printable(inner)}' is inside the value of key '${printable(key)}': exclude the whole key, or raise --depth`,
        2,
      );
    }
  }
}
