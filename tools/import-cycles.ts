/**
 * Finds import cycles. Files in a cycle cannot be read in order, or understood or tested in isolation. Type imports
 * count too, because the reader must still open the other file.
 */
import path from 'node:path';
import { importsOf } from './imports-of.ts';

/**
 * Returns one message for each strongly connected group of files, showing the shortest cycle through its first file.
 * @param sources the text of each file by its path, relative to the repository root and separated by slashes
 */
export function importCycles(sources: ReadonlyMap<string, string>): string[] {
  const imports = new Map([...sources].map(([file, source]) => [file, importedFiles(file, source, sources)]));
  const explained = new Set<string>();
  const problems: string[] = [];
  for (const file of imports.keys()) {
    if (explained.has(file)) continue;
    const cycle = shortestCycle(file, imports);
    if (cycle === null) continue;
    // Fixing one cycle often fixes the others in its group, so report only one per group.
    for (const member of filesInCyclesWith(file, imports)) explained.add(member);
    problems.push(
      `${[...cycle, file].join(' -> ')}: these files form an import cycle. ` +
        'Move the shared code into a separate file that imports none of them, or pass it as a parameter',
    );
  }
  return problems;
}

function importedFiles(file: string, source: string, sources: ReadonlyMap<string, string>): string[] {
  const targets = importsOf(source)
    .filter(({ specifier }) => specifier.startsWith('.'))
    .map(({ specifier }) => path.posix.join(path.posix.dirname(file), specifier));
  return [...new Set(targets)].filter((target) => sources.has(target));
}

/** The files on the shortest import path from a file back to itself, or null if there is none. */
function shortestCycle(start: string, imports: ReadonlyMap<string, readonly string[]>): string[] | null {
  const importerOf = reachedFrom(start, imports);
  let at = importerOf.get(start);
  if (at === undefined) return null;
  const cycle: string[] = [];
  for (; at !== start; at = importerOf.get(at)!) cycle.unshift(at);
  return [start, ...cycle];
}

function filesInCyclesWith(file: string, imports: ReadonlyMap<string, readonly string[]>): string[] {
  return [...reachedFrom(file, imports).keys()].filter((other) => reachedFrom(other, imports).has(file));
}

/** Searches the imports of `start` breadth first. Maps each file found to the file that first imported it. */
function reachedFrom(start: string, imports: ReadonlyMap<string, readonly string[]>): Map<string, string> {
  const importerOf = new Map<string, string>();
  const queue = [start];
  for (const importer of queue) {
    for (const imported of imports.get(importer)!) {
      if (importerOf.has(imported)) continue;
      importerOf.set(imported, importer);
      queue.push(imported);
    }
  }
  return importerOf;
}
