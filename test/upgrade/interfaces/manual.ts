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

export function wordsOf(text: string): readonly string[] {
  return text.match(/\w+/g) ?? [];
}
