/** Reads a YAML or JSON object. Its values stay as typed. Pure. */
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
import { FORMAT_ADVICE } from './entry.ts';
import { limitExpansion } from './expansion.ts';
import { Problems } from './problems.ts';
import { type Fields, inferLeaf, type Leaf, NULL_LEAF, stringLeaf, type Tree } from './tree.ts';

const CORE_TAG = 'tag:yaml.org,2002:';
const KNOWN_TAGS = new Set(['str', 'int', 'float', 'bool', 'null', 'map', 'seq'].map((name) => CORE_TAG + name));

/** The numbers of YAML 1.2's core schema (https://yaml.org/spec/1.2.2/#1032-tag-resolution). */
const YAML_NUMBER =
  /^(?:[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?|0o[0-7]+|0x[\da-fA-F]+|[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/;

/** The end of a parser's message that quotes the file, which may be a secret such as `|hunter2`. */
const QUOTED_SOURCE = /(?<=\S): .*|(?<=escape sequence) .*/s;

/**
 * @param keepsTypes whether the values will be stored as JSON, in which a number must not turn into a string
 * @throws {UserError} with the line of each mistake
 */
export function parseObjectFile(text: string, name: string, keepsTypes: boolean): Fields {
  return new ObjectReader(text, name, keepsTypes).read();
}

class ObjectReader {
  readonly #text: string;
  readonly #problems = new Problems();
  readonly #name: string;
  readonly #lines = new LineCounter();
  readonly #anchors = new Map<string, Tree>();
  readonly #keepsTypes: boolean;
  readonly #count = limitExpansion((position, why) =>
    this.#problems.abort(new UserError(`${this.#name}, ${position}: ${why}`)),
  );

  constructor(text: string, name: string, keepsTypes: boolean) {
    this.#keepsTypes = keepsTypes;
    this.#text = text;
    this.#name = name;
  }

  read(): Fields {
    let root: Fields = new Map();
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
        this.#abort(error.pos[0], `invalid YAML (${error.message.replace(QUOTED_SOURCE, '')})${advice}`);
      }
      if (contents === null || (isScalar(contents) && contents.source === '')) continue;
      const [offset] = contents.range;
      if (root.size > 0) this.#abort(offset, 'a second document begins: import each one separately');
      if (!isMap(contents)) this.#abort(offset, `expected names with values; ${FORMAT_ADVICE}`);
      root = this.#readFields(contents);
    }
    this.#problems.throwIfAny();
    return root;
  }

  #readValue(node: ParsedNode, subject: string): Tree {
    const tree = this.#readNode(node, subject);
    const isUntagged = isScalar(node) && node.type === 'PLAIN' && node.tag === undefined;
    const mayBeNumber = isUntagged || node.tag === `${CORE_TAG}int` || node.tag === `${CORE_TAG}float`;
    // Converting it would be a guess: `0755` can be octal, and `+4930123` a phone number.
    if (this.#keepsTypes && mayBeNumber && 'text' in tree && tree.json !== tree.text && YAML_NUMBER.test(tree.text))
      this.#report(
        node.range[0],
        `${subject} has a number that is not valid in JSON: write it like 8, -0.5 or 1e3, or quote it`,
      );
    return tree;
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
      ? node.items.map((item) => this.#problems.attempt(() => this.#readValue(item, subject)) ?? NULL_LEAF)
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
        else own.set(name, { tree: this.#readValue(value, subject), position: this.#locate(offset) });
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
        this.#count(0, field.position);
        if (!into.has(name)) into.set(name, field);
      }
    }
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
