/** Checks a settings file against the schema of `--schema`. Values can be secrets, so no message has one. */
import { escapeHidden, printable } from '../terminal/printable.ts';
import { flatten } from './flatten.ts';
import { Problems } from './problems.ts';
import type { Fields, Tree } from './tree.ts';

/** The text of a schema, and the name of its file. */
export type SchemaFile = { readonly name: string; readonly text: string };

/** `why` continues a sentence whose subject is the path. The file may lack that path. */
export type Mismatch = { readonly path: readonly string[]; readonly why: string };

/** Validates the whole file, as an application would parse it from one key. */
export type FileSchema = (value: unknown) => Promise<readonly Mismatch[]>;

export const UNKNOWN_NAME = 'is not in the schema: correct the name, or remove it';

/** @throws {UserError} with the line and the path of each mismatch */
export async function checkAgainstSchema(root: Fields, name: string, schema: FileSchema): Promise<void> {
  const [whole] = flatten(root, name, 0);
  const problems = new Problems();
  for (const { path, why } of await schema(JSON.parse(whole!.value.toString()))) {
    const subject = path.length === 0 ? 'the top level' : `'${printable(path.join('.'))}'`;
    const position = positionOf(path, root);
    problems.add(`${name}${position === null ? '' : `, ${position}`}: ${subject} ${escapeHidden(why, false)}`);
  }
  problems.throwIfAny();
}

/** The position of the last name in the path that the file has. */
function positionOf(path: readonly string[], root: Fields): string | null {
  let tree: Tree | undefined = root;
  let position: string | null = null;
  for (const segment of path) {
    if (Array.isArray(tree)) tree = tree[Number(segment)];
    else if (tree instanceof Map && tree.has(segment)) ({ tree, position } = (tree as Fields).get(segment)!);
    else break;
  }
  return position;
}
