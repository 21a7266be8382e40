/** Orders the test files that import a source file by how likely they are to notice a change in it. */
import path from 'node:path/posix';
import { importsOf } from '../imports-of.ts';

/** Maps a file to the files that import it at run time. */
export type Importers = ReadonlyMap<string, readonly string[]>;

export function importersIn(sources: ReadonlyMap<string, string>): Importers {
  const importers = new Map<string, string[]>();
  for (const [file, source] of sources) {
    for (const { specifier } of importsOf(source.replaceAll(/^import type [^;]*;/gm, ''))) {
      const imported = path.join(path.dirname(file), specifier);
      importers.getOrInsert(imported, []).push(file);
    }
  }
  return importers;
}

/**
 * The file's own test comes first. Then come the tests in its directory, on its subject, and under its parent directory.
 * Among equals, the shortest chain of imports wins.
 */
export function nearestTests(file: string, importers: Importers): string[] {
  const reached = new Set([file]);
  for (const imported of reached) {
    for (const importer of importers.get(imported) ?? []) reached.add(importer);
  }
  const subjects = wordsOf(file);
  const closeness = (test: string): number =>
    8 * Number(test === file.replace(/\.ts$/, '.test.ts')) +
    4 * Number(path.dirname(test) === path.dirname(file)) +
    2 * Number(wordsOf(test).some((word) => subjects.includes(word))) +
    Number(test.startsWith(`${path.dirname(path.dirname(file))}/`));
  // The breadth-first search has ordered the files by distance, and the sort is stable.
  return [...reached].filter((found) => found.endsWith('.test.ts')).sort((a, b) => closeness(b) - closeness(a));
}

/** The words in the names of a file and its directory, in the singular. */
function wordsOf(file: string): string[] {
  const words = file.replace(/\..*/, '').split('/').slice(-2).join('-').split('-');
  return words.map((word) => word.replace(/s$/, ''));
}
