/** Selects commands from the manual by section and step, because different steps run on different machines. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { type Line, linesIn, root } from '../docs/console-lines.ts';

/** The values of a page's placeholders, such as `{ VERSION: '1.2.3' }`. */
export type Placeholders = Readonly<Record<string, string>>;

/** The text from a heading to the next heading of any level. */
export class Section {
  readonly #name: string;
  readonly #text: string;

  /** @param page path relative to the repository root */
  constructor(page: string, heading: string, placeholders: Placeholders = {}) {
    this.#name = `"${heading}" in ${page}`;
    const sections = readFileSync(path.join(root, page), 'utf8').split(/^##+ /m);
    const text = sections.find((section) => section.startsWith(`${heading}\n`));
    assert.ok(text !== undefined, `there is no section ${this.#name}`);
    // `\b` would not match in quorate_VERSION_ARCH.deb.
    this.#text = text.replace(/(?<![A-Za-z])[A-Z]+(?![A-Za-z])/g, (word) => placeholders[word] ?? word);
  }

  /** The commands of all `console` blocks. */
  lines(): readonly Line[] {
    return this.#commandsIn(this.#text, this.#name);
  }

  /** The commands of one item of the numbered list. */
  step(number: number): readonly Line[] {
    const [item = ''] = new RegExp(`^${number}\\. .*\\n(?:(?: .*)?\\n)*`, 'm').exec(this.#text) ?? [];
    return this.#commandsIn(item, `step ${number} of ${this.#name}`);
  }

  #commandsIn(text: string, name: string): readonly Line[] {
    const lines = linesIn(text);
    assert.ok(lines.length > 0, `${name} has no commands`);
    return lines;
  }
}
