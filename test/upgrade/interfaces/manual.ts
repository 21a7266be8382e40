/** Tells which names a release has documented. Only those are promised to programs. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The words of the user documentation and the examples. */
export function wordsOfManual(tree: string): ReadonlySet<string> {
  const patterns = [
    'README.md',
    'client/README.md',
    'docs/**/*.md',
    'examples/**/*.{md,ts,yaml}',
    'charts/*/{README.md,values.yaml}',
  ];
  const files = globSync(patterns, { cwd: tree, exclude: ['docs/internals/**', 'docs/releases/**'] });
  return new Set(files.flatMap((file) => wordsOf(readFileSync(join(tree, file), 'utf8'))));
}

/** A flag also counts whole, because the manual uses the words of an undocumented one, such as `--source`, in sentences. */
export function wordsOf(text: string): readonly string[] {
  return [...(text.match(/\w+/g) ?? []), ...(text.match(/--[\w-]+/g) ?? [])];
}
