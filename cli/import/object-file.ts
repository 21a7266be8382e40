/** Reads a YAML or JSON object. Nested names are joined with a slash, and values stay as they were typed. Pure. */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type ParsedNode,
  parseAllDocuments,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { UserError } from '../../node/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { type Entry, FORMAT_ADVICE } from './entry.ts';

/** Aliases and long names can make a small file expand without bounds. */
const MAX_NAMES = 1_000_000;
const MAX_EXPANDED_CHARACTERS = 64 * 2 ** 20;

type Tree = string | Fields;
type Fields = Map<string, { readonly tree: Tree; readonly offset: number }>;

/** @throws {UserError} with the line of the first mistake */
export function parseObjectFile(text: string, name: string): Entry[] {
  return new ObjectReader(name).read(text);
}

class ObjectReader {
  readonly #name: string;
  readonly #lines = new LineCounter();
  readonly #anchors = new Map<string, Tree>();
  readonly #entries = new Map<string, Entry>();
  #nameCount = 0;
  #expandedCharacters = 0;

  constructor(name: string) {
    this.#name = name;
  }

  read(text: string): Entry[] {
    // The failsafe schema reads every scalar as text. The library's check for unique names takes quadratic time.
    const options = { schema: 'failsafe', uniqueKeys: false, prettyErrors: false, lineCounter: this.#lines };
    for (const {
      errors: [error],
      contents,
    } of parseAllDocuments(text, options)) {
      if (error !== undefined) {
        const advice = text.slice(...error.pos).includes('\u00a0') ? ': replace the no-break space with a space' : '';
        this.#fail(error.pos[0], `invalid YAML (${error.message})${advice}`);
      }
      if (contents === null || (isScalar(contents) && contents.source === '')) continue;
      const [offset] = contents.range;
      if (this.#entries.size > 0) this.#fail(offset, 'a second document begins: import each one separately');
      if (!isMap(contents)) this.#fail(offset, `expected names with values; ${FORMAT_ADVICE}`);
      this.#flatten(this.#readFields(contents), '');
    }
    return [...this.#entries.values()];
  }

  /** @param subject what the node is, for error messages */
  #readNode(node: ParsedNode, subject: string): Tree {
    const [offset] = node.range;
    if (isAlias(node))
      return this.#anchors.get(node.source) ?? this.#fail(offset, `${subject} is an alias without an earlier anchor`);
    if (isSeq(node))
      this.#fail(offset, `${subject} is a list: quote it to store it as one value, or give each item a name`);
    if (node.tag !== undefined && !/^tag:yaml.org,2002:(?:str|int|float|bool|map)$/.test(node.tag))
      this.#fail(
        offset,
        `${subject} has a YAML tag, which import cannot interpret: remove the tag, or quote the value`,
      );
    const tree = isMap(node) ? this.#readFields(node) : this.#readScalar(node, subject);
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, tree);
    return tree;
  }

  #readScalar({ source, type, tag, anchor, comment, range: [offset] }: Scalar.Parsed, subject: string): string {
    if (!source.isWellFormed()) this.#fail(offset, `${subject} has an unpaired surrogate`);
    if (type !== 'PLAIN' || tag !== undefined) return source;
    if (/^(?:~|null|Null|NULL)$/.test(source))
      this.#fail(offset, `${subject} is null: remove it, or write "" or "${source}"`);
    if (source === '' && /^[^\s#]/.test(comment ?? ''))
      this.#fail(offset, `${subject} is empty, because '#' starts a comment: quote the value`);
    if (source === '' && anchor !== undefined)
      this.#fail(offset, `${subject} is empty, because '&' starts an anchor: quote the value`);
    // Pasted text can have no-break spaces, which look like indentation but are not.
    if (/^[\s\u200b\u2018\u201c]/.test(source))
      this.#fail(offset, `${subject} starts with an invisible character or a typographic quote: retype or quote it`);
    if (/^[\w.-]+:\u00a0/.test(source))
      this.#fail(offset, `${subject} has a no-break space after a colon: replace it with a space, or quote the text`);
    return source;
  }

  #readFields({ items }: YAMLMap.Parsed): Fields {
    const own: Fields = new Map();
    const merged: Fields = new Map();
    for (const { key, value } of items) {
      const [offset] = key.range;
      const name = this.#readNode(key, 'the name');
      if (typeof name !== 'string') this.#fail(offset, 'the name is an object: quote text that starts with a brace');
      const subject = `'${printable(name)}'`;
      if (value === null) this.#fail(offset, `${subject} has no value: add a colon, a space and the value`);
      if (own.has(name)) this.#fail(offset, `${subject} appears twice in one object: remove one of them`);
      if (name === '<<' && isScalar(key) && key.type === 'PLAIN') this.#merge(value, merged);
      else own.set(name, { tree: this.#readNode(value, subject), offset });
    }
    return new Map([...merged, ...own]);
  }

  /** Of several merged objects, the first one that has a name wins (https://yaml.org/type/merge.html). */
  #merge(node: ParsedNode, into: Fields): void {
    for (const source of isSeq(node) ? node.items : [node]) {
      const fields = this.#readNode(source, "'<<'");
      if (typeof fields === 'string') this.#fail(source.range[0], "'<<' must refer to an object");
      for (const [name, field] of fields) {
        this.#countName(0, field.offset);
        if (!into.has(name)) into.set(name, field);
      }
    }
  }

  #flatten(fields: Fields, parent: string): void {
    for (const [name, { tree, offset }] of fields) {
      const key = parent + name;
      this.#countName(key.length + (typeof tree === 'string' ? tree.length : 0), offset);
      if (typeof tree !== 'string') {
        this.#flatten(tree, name.endsWith('/') ? key : `${key}/`);
        continue;
      }
      const earlier = this.#entries.get(key);
      if (earlier !== undefined)
        this.#fail(offset, `key '${printable(key)}' is already set on ${earlier.position}: remove one of them`);
      this.#entries.set(key, { key: Buffer.from(key), value: Buffer.from(tree), position: this.#locate(offset) });
    }
  }

  #countName(characters: number, offset: number): void {
    this.#expandedCharacters += characters;
    if (++this.#nameCount > MAX_NAMES || this.#expandedCharacters > MAX_EXPANDED_CHARACTERS)
      this.#fail(offset, 'the object is too large once its aliases and nested names are expanded: split the file');
  }

  #locate(offset: number): string {
    return `line ${this.#lines.linePos(offset).line}`;
  }

  #fail(offset: number, why: string): never {
    throw new UserError(`${this.#name}, ${this.#locate(offset)}: ${why}`);
  }
}
