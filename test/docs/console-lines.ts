/** Extracts the commands from a page of the manual, so that tests can run them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';

export const root: string = path.join(import.meta.dirname, '../..');

/** A command and its documented output. */
export type Line = { readonly text: string; readonly shown: readonly string[] };

/**
 * Returns the commands of a page, or of one section.
 * @param page path relative to the repository root
 * @param heading the text of the section's `##` heading
 */
export function linesOf(page: string, heading?: string): readonly Line[] {
  const text = readFileSync(path.join(root, page), 'utf8');
  const lines = linesIn(heading === undefined ? text : sectionOf(text, heading));
  assert.ok(lines.length > 0, `${page} has no commands${heading === undefined ? '' : ` in "${heading}"`}`);
  return lines;
}

/** Returns the commands of a section's introduction, and then those of each `###` subsection. */
export function subsectionsOf(page: string, heading: string): (readonly Line[])[] {
  const subsections = sectionOf(readFileSync(path.join(root, page), 'utf8'), heading)
    .split('\n### ')
    .map(linesIn);
  assert.ok(subsections.flat().length > 0, `${page} has no commands in "${heading}"`);
  return subsections;
}

/** Returns the commands of the `console` blocks in this Markdown. */
export function linesIn(markdown: string): readonly Line[] {
  const lines: { text: string; shown: string[] }[] = [];
  // A block inside a list item is indented.
  for (const [, indent, indented] of markdown.matchAll(/^( *)```console\n([\s\S]*?)^\1```/gm)) {
    const block = indented!.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
    for (const line of block.replaceAll('\\\n', ' ').split('\n')) {
      const last = lines.at(-1);
      if (line.startsWith('$ ')) lines.push({ text: line.slice(2), shown: [] });
      else if (last !== undefined && isOpen(last.text)) last.text += `\n${line}`;
      else if (line !== '') last!.shown.push(line);
    }
  }
  return lines;
}

function sectionOf(text: string, heading: string): string {
  const [, after = ''] = text.split(`\n## ${heading}\n`);
  return after.split('\n## ')[0]!;
}

/** Returns true if the command has an unclosed quote, and therefore continues on the next line. */
function isOpen(text: string): boolean {
  return text.split("'").length % 2 === 0;
}

/** Asserts that every documented line was printed. An ellipsis or a cluster ID matches anything. */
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
