/**
 * The memory that a client's JSON needs while it is parsed. The size limit does not bound it: the three bytes of `{},`
 * become 64 bytes on the heap. The text and its strings are charged with the request's body.
 */
import type { ClientRequest } from './client-request.ts';

// The sizes of V8's objects, which json-cost.test.ts checks.
const CONTAINER_BYTES = 64;
const VALUE_BYTES = 32;
/** An unfamiliar name adds a hidden class. */
const FIELD_BYTES = 64;
/** V8 stores a field such as `"34"` in a sparse array. */
const INDEX_FIELD_BYTES = 320;
/** Documents are parsed one at a time, so the small ones of all clients together need no more than this. */
const UNCHARGED_BYTES = 256 << 10;

export type JsonDocument = { readonly text: string; readonly parsedBytes: number };

/**
 * Finds the first document in the text, and estimates its parsed size. It ends with its outermost bracket, or else
 * with the text. Only the parser checks the syntax.
 */
export function scanDocument(text: string): JsonDocument {
  let parsedBytes = 0;
  let depth = 0;
  let stringAt = 0;
  for (let at = 0; at < text.length; at += 1) {
    switch (text.charAt(at)) {
      case '"':
        stringAt = at + 1;
        at = closingQuoteAt(text, at);
        break;
      case ',':
        parsedBytes += VALUE_BYTES;
        break;
      case ':':
        parsedBytes += mayStartIndex(text[stringAt]!) ? INDEX_FIELD_BYTES : FIELD_BYTES;
        break;
      case '{':
      case '[':
        parsedBytes += CONTAINER_BYTES;
        depth += 1;
        break;
      case '}':
      case ']':
        depth -= 1;
        if (depth <= 0) return { text: text.slice(0, at + 1), parsedBytes };
    }
  }
  return { text, parsedBytes };
}

/**
 * Runs `parse` once the memory budget has space for the document's objects.
 *
 * @param parse parses the document, and returns something that does not keep those objects
 * @throws LimitError
 */
export function parseWithinBudget<T>(request: ClientRequest, document: JsonDocument, parse: () => T): T | Promise<T> {
  return document.parsedBytes <= UNCHARGED_BYTES ? parse() : request.runWithMemory(document.parsedBytes, parse);
}

/** Searches instead of visiting each character, because a string can hold megabytes. */
function closingQuoteAt(text: string, openingAt: number): number {
  for (let at = text.indexOf('"', openingAt + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === '\\') backslashes += 1;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

function mayStartIndex(char: string): boolean {
  return (char >= '0' && char <= '9') || char === '\\';
}
