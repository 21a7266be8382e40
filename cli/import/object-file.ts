/** Reads a YAML or JSON object. Nested names are joined with a slash, lists become JSON, and values stay as typed. Pure. */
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
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { type Entry, FORMAT_ADVICE } from './entry.ts';
import { Problems } from './problems.ts';
import { type Fields, formatJson, inferLeaf, type Leaf, NULL_LEAF, stringLeaf, type Tree } from './tree.ts';

/** Aliases and long names can make a small file expand without bounds. */
const MAX_NAMES = 1_000_000;
const MAX_EXPANDED_CHARACTERS = 64 * 2 ** 20;

const CORE_TAG = 'tag:yaml.org,2002:';
const KNOWN_TAGS = new Set(['str', 'int', 'float', 'bool', 'null', 'map', 'seq'].map((name) => CORE_TAG + name));

/** @throws {UserError} with the line of each mistake */
export function parseObjectFile(text: string, name: string): Entry[] {
  return new ObjectReader(text, name).read();
}

class ObjectReader {
  readonly #text: string;
  readonly #problems = new Problems();
  readonly #name: string;
  readonly #lines = new LineCounter();
  readonly #anchors = new Map<string, Tree>();
  readonly #entries = new Map<string, Entry>();
  #nameCount = 0;
  #expandedCharacters = 0;

  constructor(text: string, name: string) {
    this.#text = text;
    this.#name = name;
  }

  read(): Entry[] {
    // The failsafe schema reads every scalar as text. The library's check for unique names takes quadratic time.
    const options = {
      schema: 'failsafe',
      resolveKnownTags: false,
      uniqueKeys: false,
      prettyErrors: false,
      lineCounter: this.#lines,
    };
    for (const { errors, contents } of parseAllDocuments(this.#text, options)) {
      // Later syntax errors are usually consequences of the first.
      const [error] = errors;
      if (error !== undefined) {
        const hasNoBreakSpace = this.#text.slice(...error.pos).includes('\u00a0');
        const advice = hasNoBreakSpace ? ': replace the no-break space with a space' : '';
        this.#abort(error.pos[0], `invalid YAML (${error.message})${advice}`);
      }
      if (contents === null || (isScalar(contents) && contents.source === '')) continue;
      const [offset] = contents.range;
      if (this.#entries.size > 0) this.#abort(offset, 'a second document begins: import each one separately');
      if (!isMap(contents)) this.#abort(offset, `expected names with values; ${FORMAT_ADVICE}`);
      this.#flatten(this.#readFields(contents), '');
    }
    this.#problems.throwIfAny();
    return [...this.#entries.values()];
  }

  /** @param subject what the node is, for error messages */
  #readNode(node: ParsedNode, subject: string): Tree {
    const [offset] = node.range;
    if (isAlias(node))
      return this.#anchors.get(node.source) ?? this.#fail(offset, `${subject} is an alias without an earlier anchor`);
    if (node.tag !== undefined && !KNOWN_TAGS.has(node.tag))
      this.#report(
        offset,
        `${subject} has a YAML tag, which import cannot interpret: remove the tag, or quote the value`,
      );
    const tree = isSeq(node)
      ? node.items.map((item) => this.#problems.attempt(() => this.#readNode(item, subject)) ?? NULL_LEAF)
      : isMap(node)
        ? this.#readFields(node)
        : this.#readScalar(node, subject);
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, tree);
    return tree;
  }

  #readScalar({ source, type, tag, anchor, range: [offset] }: Scalar.Parsed, subject: string): Leaf {
    if (!source.isWellFormed()) this.#fail(offset, `${subject} has an unpaired surrogate`);
    if (tag === `${CORE_TAG}null`) return NULL_LEAF;
    if (tag !== undefined) return tag === `${CORE_TAG}str` ? stringLeaf(source) : inferLeaf(source);
    if (type !== 'PLAIN') return stringLeaf(source);
    if (source === '' && /^[ \t]*#[^\s#]/.test(this.#text.slice(offset)))
      this.#fail(offset, `${subject} is empty, because '#' starts a comment: quote the value`);
    if (source === '' && anchor !== undefined)
      this.#fail(offset, `${subject} is empty, because '&' starts an anchor: quote the value`);
    // Pasted text can have no-break spaces, which look like indentation but are not.
    if (/^[\s\u200b\u2018\u201c]/.test(source))
      this.#fail(offset, `${subject} starts with an invisible character or a typographic quote: retype or quote it`);
    if (/^[\w.-]+:\u00a0/.test(source))
      this.#fail(offset, `${subject} has a no-break space after a colon: replace it with a space, or quote the text`);
    return /^(?:~|null|Null|NULL|)$/.test(source) ? NULL_LEAF : inferLeaf(source);
  }

  #readFields({ items }: YAMLMap.Parsed): Fields {
    const own: Fields = new Map();
    const merged: Fields = new Map();
    for (const { key, value } of items) {
      this.#problems.attempt(() => {
        const [offset] = key.range;
        const name = this.#readName(key);
        const subject = `'${printable(name)}'`;
        if (value === null) this.#fail(offset, `${subject} has no value: add a colon, a space and the value`);
        if (own.has(name)) this.#report(offset, `${subject} appears twice in one object: remove one of them`);
        if (name === '<<' && isScalar(key) && key.type === 'PLAIN') this.#merge(value, merged);
        else own.set(name, { tree: this.#readNode(value, subject), offset });
      });
    }
    return new Map([...merged, ...own]);
  }

  #readName(node: ParsedNode): string {
    const tree = this.#readNode(node, 'the name');
    if (!('text' in tree))
      this.#fail(node.range[0], 'the name is an object or a list: quote text that starts with a brace or a bracket');
    // The name `null` is not empty.
    return isScalar(node) ? node.source : tree.text;
  }

  /** Of several merged objects, the first one that has a name wins (https://yaml.org/type/merge.html). */
  #merge(node: ParsedNode, into: Fields): void {
    for (const source of isSeq(node) ? node.items : [node]) {
      const fields = this.#readNode(source, "'<<'");
      if (!(fields instanceof Map)) this.#fail(source.range[0], "'<<' must refer to an object");
      for (const [name, field] of fields) {
        this.#countName(0, field.offset);
        if (!into.has(name)) into.set(name, field);
      }
    }
  }

  #flatten(fields: Fields, parent: string): void {
    for (const [name, { tree, offset }] of fields) {
      const key = parent + name;
      this.#countName(key.length + ('text' in tree ? tree.text.length : 0), offset);
      if (tree instanceof Map) {
        this.#flatten(tree, name.endsWith('/') ? key : `${key}/`);
        continue;
      }
      const earlier = this.#entries.get(key);
      if (earlier !== undefined)
        this.#report(offset, `key '${printable(key)}' is already set on ${earlier.position}: remove one of them`);
      const value = 'text' in tree ? tree.text : formatJson(tree, (characters) => this.#countName(characters, offset));
      this.#entries.set(key, { key: Buffer.from(key), value: Buffer.from(value), position: this.#locate(offset) });
    }
  }

  #countName(characters: number, offset: number): void {
    this.#expandedCharacters += characters;
    if (++this.#nameCount > MAX_NAMES || this.#expandedCharacters > MAX_EXPANDED_CHARACTERS)
      this.#abort(offset, 'the object is too large once its aliases and nested names are expanded: split the file');
  }

  #locate(offset: number): string {
    return `line ${this.#lines.linePos(offset).line}`;
  }

  #describe(offset: number, why: string): string {
    return `${this.#name}, ${this.#locate(offset)}: ${why}`;
  }

  #report(offset: number, why: string): void {
    this.#problems.add(this.#describe(offset, why));
  }

  /** Skips the current field or item. */
  #fail(offset: number, why: string): never {
    throw new UserError(this.#describe(offset, why));
  }

  /** Skips the rest of the file. */
  #abort(offset: number, why: string): never {
    return this.#problems.abort(new UserError(this.#describe(offset, why)));
  }
}
