/** Finds the tests whose result can depend on a Markdown file. A false positive only repeats a test. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

/** A string that is a path or a glob of Markdown files. A message that refers to a page contains spaces. */
const MARKDOWN_PATH = /['"`][^'"`\s]*[.{,]md(?:[,}][\w,}]*)?['"`]/;
/** Matches imports, and also the scripts that a test starts. */
const SOURCE_PATH = /(?<=')[\w./-]+\.ts(?=')/g;
/** The product reads no Markdown, although its alerts name their runbooks. */
const DEVELOPMENT_CODE = /^(?:test|tools|bench)\/|\/testing\//;

export function readsMarkdown(testFile: string): boolean {
  const reached = new Set([testFile]);
  for (const file of reached) {
    const source = readFileSync(file, 'utf8');
    if (MARKDOWN_PATH.test(source)) return true;
    const named = source.match(SOURCE_PATH)?.flatMap((name) => [name, path.join(path.dirname(file), name)]) ?? [];
    for (const other of named) if (DEVELOPMENT_CODE.test(other) && existsSync(other)) reached.add(other);
  }
  return false;
}
