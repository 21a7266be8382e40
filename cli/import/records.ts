/** Splits a stream of JSON into records, without holding a whole document in memory. */
import { getManyValues, none } from 'stream-chain/defs.js';
import { Assembler } from 'stream-json/core/assembler.js';
import { jsonParser } from 'stream-json/core/parser.js';
import { jsonVerifier, type VerifierError } from 'stream-json/core/utils/verifier.js';
import { UserError } from '../../node/text/user-error.ts';

/** The library ends its input with this symbol, although its types accept only text. */
const END = none as unknown as string;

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
export async function* recordsOf(chunks: AsyncIterable<Buffer>, name: string): AsyncGenerator<JsonRecord[]> {
  const reader = new RecordReader(name);
  let decoder: TextDecoder | undefined;
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(encodingOf(chunk), { fatal: true });
    let text: string;
    try {
      text = decoder.decode(chunk, { stream: true });
    } catch {
      // The chunk may begin within a character, so its first bytes do not count as the error.
      const lossy = new TextDecoder(decoder.encoding).decode(chunk);
      const line = reader.line + /^\ufffd*([^\ufffd]*)/.exec(lossy)![1]!.split('\n').length - 1;
      throw new UserError(
        `${name}, line ${line}: the text is not valid ${decoder.encoding.toUpperCase()}: save it as UTF-8`,
      );
    }
    yield reader.read(text);
  }
  yield reader.read(END);
}

/** JSON begins with an ASCII character, so UTF-16 is recognizable even without a byte order mark. */
function encodingOf([first, second]: Buffer): string {
  if (first === 0xff || second === 0) return 'utf-16le';
  return first === 0xfe || first === 0 ? 'utf-16be' : 'utf-8';
}

class RecordReader {
  line = 1;
  readonly #name: string;
  /** Unlike the parser, the verifier reports the position of an error. */
  readonly #verify = jsonVerifier({ jsonStreaming: true });
  readonly #parse = jsonParser({ jsonStreaming: true, streamValues: false });
  readonly #assembler = new Assembler();
  #elementCount = 0;

  constructor(name: string) {
    this.#name = name;
  }

  read(text: string): JsonRecord[] {
    try {
      void this.#verify(text);
    } catch (error) {
      const { line, pos, message } = error as VerifierError;
      const why =
        text === END ? 'the JSON ends early; the file is truncated' : `invalid JSON (${message.split(': ').at(-1)})`;
      throw new UserError(`${this.#name}, line ${line}, column ${pos}: ${why}`);
    }
    const records: JsonRecord[] = [];
    for (const piece of text === END ? [END] : text.split(/(?<=\n)/)) {
      const tokens = this.#parse(piece);
      for (const token of tokens === none ? [] : getManyValues(tokens)) {
        this.#assembler.consume(token);
        const record = this.#takeRecord();
        if (record !== null) records.push(record);
      }
      if (piece !== END && piece.endsWith('\n')) this.line++;
    }
    return records;
  }

  #takeRecord(): JsonRecord | null {
    const { current, depth, stack } = this.#assembler;
    if (depth === 0) {
      this.#elementCount = 0;
      return { place: 'Document', value: current, position: `line ${this.line}` };
    }
    const place = depth === 1 ? 'Array' : depth === 2 && stack[1] === 'kvs' ? 'Kvs' : null;
    if (place === null || !Array.isArray(current) || current.length === 0) return null;
    return { place, value: current.pop(), position: `line ${this.line}, entry ${++this.#elementCount}` };
  }
}
