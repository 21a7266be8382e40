/** Reads from a page what its users type, so that a test can type it too. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';

export const root: string = path.join(import.meta.dirname, '../..');

/** A command, with the lines that the page says it prints. */
export type Line = { readonly text: string; readonly shown: readonly string[] };

/**
 * The commands of a page, or of one section of it.
 *
 * @param page path from the root of the tree
 * @param heading the section's own, without `##`
 */
export function linesOf(page: string, heading?: string): readonly Line[] {
  const text = readFileSync(path.join(root, page), 'utf8');
  const lines: { text: string; shown: string[] }[] = [];
  const part = heading === undefined ? text : sectionOf(text, heading);
  // A block inside a list item is indented.
  for (const [, indent, indented] of part.matchAll(/^( *)```console\n([\s\S]*?)^\1```/gm)) {
    const block = indented!.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
    for (const line of block.replaceAll('\\\n', ' ').split('\n')) {
      const last = lines.at(-1);
      if (line.startsWith('$ ')) lines.push({ text: line.slice(2), shown: [] });
      else if (last !== undefined && isOpen(last.text)) last.text += `\n${line}`;
      else if (line !== '') last!.shown.push(line);
    }
  }
  assert.ok(lines.length > 0, `${page} has no commands${heading === undefined ? '' : ` in "${heading}"`}`);
  return lines;
}

function sectionOf(text: string, heading: string): string {
  const [, after = ''] = text.split(`\n## ${heading}\n`);
  return after.split('\n## ')[0]!;
}

/** Whether a quote has begun that the next line goes on with. */
function isOpen(text: string): boolean {
  return text.split("'").length % 2 === 0;
}

/** Each line that is shown must be printed. What the page leaves out (…) and ids that are drawn may be anything. */
export function assertPrints({ text, shown }: Line, output: string): void {
  const printed = output.split('\n');
  for (const line of shown) {
    const pieces = line.split(/…|\b[0-9a-f]{16}\b/);
    assert.ok(
      printed.some((one) => hasInOrder(one, pieces)),
      `${text}\nshould print\n${line}\nand printed\n${output}`,
    );
  }
}

function hasInOrder(text: string, pieces: readonly string[]): boolean {
  let at = 0;
  for (const piece of pieces) {
    const found = text.indexOf(piece, at);
    if (found < 0) return false;
    at = found + piece.length;
  }
  return true;
}
