/** Splits a stream of JSON into records, without holding a whole document in memory. */
import { getManyValues, none } from 'stream-chain/defs.js';
import { Assembler } from 'stream-json/core/assembler.js';
import { jsonParser } from 'stream-json/core/parser.js';
import { jsonVerifier, type VerifierError } from 'stream-json/core/utils/verifier.js';
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { FORMAT_ADVICE } from './entry.ts';

/** The library ends its input with this symbol, although its types accept only text. */
const END = none as unknown as string;

/** A record is held in memory. These limits leave room for the largest value that a member can be set to accept. */
const MAX_RECORD_TOKENS = 1_000_000;
const MAX_RECORD_CHARACTERS = 400 * 2 ** 20;
/** The verifier looks ahead, so it can report an error this far before the current chunk. */
const LOOKAHEAD_CHARACTERS = 16;

export type JsonFields = Readonly<Record<string, unknown>>;

export type JsonRecord = {
  /** A top-level value, an element of a top-level array, or an element of the top-level field `kvs`. */
  readonly place: 'Document' | 'Array' | 'Kvs';
  readonly value: unknown;
  /** The position for error messages, such as `line 7`. */
  readonly position: string;
};

/**
 * Yields the records of each chunk. A document is yielded after its elements, and without them.
 * @param name the name of the input, for error messages
 */
export async function* readRecords(texts: AsyncIterable<string>, name: string): AsyncGenerator<JsonRecord[]> {
  const reader = new RecordReader(name);
  for await (const text of texts) yield reader.read(text);
  yield reader.read(END);
}

class RecordReader {
  readonly #name: string;
  /** Unlike the parser, the verifier reports the position of an error. */
  readonly #verify = jsonVerifier({ jsonStreaming: true });
  readonly #parse = jsonParser({ jsonStreaming: true, streamValues: false });
  readonly #assembler = new Assembler();
  /** The end of the input so far, and the length of all of it. */
  #recentText = '';
  #characterCount = 0;
  #line = 1;
  #elementCount = 0;
  #pending = { tokens: 0, characters: 0 };

  constructor(name: string) {
    this.#name = name;
  }

  read(text: string): JsonRecord[] {
    if (text !== END) {
      this.#recentText = this.#recentText.slice(-LOOKAHEAD_CHARACTERS) + text;
      this.#characterCount += text.length;
    }
    try {
      void this.#verify(text);
    } catch (error) {
      const { line, pos, offset, message } = error as VerifierError;
      const reason = message.split(': ').at(-1)!;
      let why = `invalid JSON (${reason})`;
      const rejected = this.#recentText.slice(this.#recentText.length - (this.#characterCount - offset));
      if (/^(?:#|\/(?:[/*]|$))/.test(rejected)) why = 'JSON does not allow comments: remove this one and any others';
      else if (text === END) why = 'the JSON ends early; the file is truncated';
      else if (line === 1 && pos <= 2) why += `; ${FORMAT_ADVICE}`;
      else if (/^unexpected token '[}\]]'/.test(reason)) why += ': check for a trailing comma';
      throw new UserError(`${this.#name}, line ${line}, column ${pos}: ${why}`);
    }
    const records: JsonRecord[] = [];
    for (const piece of text === END ? [END] : text.split(/(?<=\n)/)) {
      const tokens = this.#parse(piece);
      for (const token of tokens === none ? [] : getManyValues(tokens)) {
        if (token.name === 'keyValue' && Object.hasOwn(this.#assembler.current as object, token.value))
          this.#fail(`'${printable(token.value)}' appears twice in one object: remove one of them`);
        this.#assembler.consume(token);
        this.#pending.tokens++;
        const record = this.#takeRecord();
        if (record === null) continue;
        records.push(record);
        this.#pending = { tokens: 0, characters: 0 };
      }
      if (piece !== END && piece.endsWith('\n')) this.#line++;
    }
    if (text !== END) this.#pending.characters += text.length;
    if (this.#pending.tokens > MAX_RECORD_TOKENS || this.#pending.characters > MAX_RECORD_CHARACTERS)
      this.#fail('the object is too large: split it, or convert it to {"key":"KEY","value":"VALUE"} lines');
    return records;
  }

  #fail(why: string): never {
    throw new UserError(`${this.#name}, line ${this.#line}: ${why}`);
  }

  #takeRecord(): JsonRecord | null {
    const { current, depth, stack } = this.#assembler;
    if (depth === 0) {
      this.#elementCount = 0;
      return { place: 'Document', value: current, position: `line ${this.#line}` };
    }
    const place = depth === 1 ? 'Array' : depth === 2 && stack[1] === 'kvs' ? 'Kvs' : null;
    if (place === null || !Array.isArray(current) || current.length === 0) return null;
    return { place, value: current.pop(), position: `line ${this.#line}, entry ${++this.#elementCount}` };
  }
}
