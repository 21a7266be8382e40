/** `quorate backup prune` */
import { pruneBackups } from '../../backup/snapshots/prune.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { onlyCatalog } from './catalogs.ts';
import type { StoredOptions } from './options.ts';

export async function prune(options: StoredOptions & { keep: number }): Promise<void> {
  const removed = await pruneBackups(await onlyCatalog(options), { keep: options.keep });
  if (options.json) return printJson({ removed });
  printLines([`removed ${removed.length === 0 ? 'none' : removed.join(', ')}`]);
}
