/** Converts the names of a settings file to keys and values. Nested names are joined with a slash. Pure. */
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import type { Entry } from './entry.ts';
import { limitExpansion } from './expansion.ts';
import { Problems } from './problems.ts';
import { type Field, type Fields, formatJson } from './tree.ts';

/**
 * @param depth the number of names in a key, below which every value is JSON. At depth 0, the only key is empty.
 * Without a depth, each name without nested names is a key, its value is plain text, and only a list is JSON.
 * @throws {UserError} with the line of each mistake
 */
export function flatten(root: Fields, name: string, depth?: number): Entry[] {
  const entries = new Map<string, Entry>();
  const problems = new Problems();
  const count = limitExpansion((position, why) => problems.abort(new UserError(`${name}, ${position}: ${why}`)));

  const add = (key: string, { tree, position }: Field): void => {
    const earlier = entries.get(key);
    if (earlier !== undefined)
      problems.add(
        `${name}, ${position}: key '${printable(key)}' is already set on ${earlier.position}: remove one of them`,
      );
    const isText = depth === undefined && 'text' in tree;
    count(key.length + (isText ? tree.text.length : 0), position);
    const value = isText ? tree.text : formatJson(tree, (characters) => count(characters, position));
    entries.set(key, { key: Buffer.from(key), value: Buffer.from(value), position });
  };
  const descend = (fields: Fields, parent: string, level: number): void => {
    for (const [own, { tree, position }] of fields) {
      const key = parent + own;
      if (tree instanceof Map && level !== depth) {
        count(key.length, position);
        descend(tree, own.endsWith('/') ? key : `${key}/`, level + 1);
      } else add(key, { tree, position });
    }
  };

  if (depth === 0) add('', { tree: root, position: 'line 1' });
  else descend(root, '', 1);
  problems.throwIfAny();
  return [...entries.values()];
}
