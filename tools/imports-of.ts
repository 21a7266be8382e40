/** Finds the imports of a source file without compiling it. */
import { parseSync, Visitor } from 'oxc-parser';

export type Import = { readonly specifier: string; readonly line: number };

/** Returns static imports (including type imports), re-exports and `import('…')`, in source order. */
export function importsOf(source: string): Import[] {
  const imports: Import[] = [];
  const add = (node: { readonly start: number; readonly source: object | null }): void => {
    if (node.source === null || !('value' in node.source) || typeof node.source.value !== 'string') return;
    imports.push({ specifier: node.source.value, line: source.slice(0, node.start).split('\n').length });
  };
  new Visitor({
    ImportDeclaration: add,
    ImportExpression: add,
    TSImportType: add,
    ExportAllDeclaration: add,
    ExportNamedDeclaration: add,
  }).visit(parseSync('source.ts', source).program);
  return imports;
}
