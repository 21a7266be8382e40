/** Finds the imports of a source file without compiling it. */

export type Import = { readonly specifier: string; readonly line: number };

/** Returns static imports (including type imports), re-exports and `import('…')` calls, in source order. */
export function importsOf(source: string): Import[] {
  const code = source.replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, (comment) => comment.replace(/[^\n]/g, ' '));
  const pattern =
    /^(?:import|export|\})[^'"`;]*?\bfrom\s*['"]([^'"]+)['"]|^import\s*['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]/gm;
  return [...code.matchAll(pattern)].map((match) => ({
    specifier: (match[1] ?? match[2] ?? match[3])!,
    line: code.slice(0, match.index).split('\n').length,
  }));
}
