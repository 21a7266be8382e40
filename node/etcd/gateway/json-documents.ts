/**
 * Parses concatenated JSON objects, as in the body of a streaming call. Integers above 2^53 become bigints, because
 * some clients send lease IDs as numbers.
 */

/** @throws SyntaxError */
export function parseDocuments(text: string): unknown[] {
  const documents: unknown[] = [];
  let depth = 0;
  let start = -1;
  for (let at = 0; at < text.length; at += 1) {
    const char = text[at];
    if (char === '"') {
      if (start < 0) start = at;
      at = closingQuoteAt(text, at);
    } else if (char === '{' || char === '[') {
      if (depth === 0 && start < 0) start = at;
      depth += 1;
    } else if (char === '}' || char === ']') {
      depth -= 1;
      if (depth > 0) continue;
      documents.push(parseExactly(text.slice(Math.max(start, 0), at + 1)));
      start = -1;
      depth = 0;
    } else if (start < 0 && !/\s/.test(char!)) start = at;
  }
  if (start >= 0) documents.push(parseExactly(text.slice(start)));
  return documents;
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

type Reviver = (name: string, value: unknown, context?: { readonly source?: string }) => unknown;

const withExactIntegers: Reviver = (_name, value, context) => {
  if (typeof value !== 'number' || Number.isSafeInteger(value)) return value;
  const source = context?.source ?? '';
  return /^-?\d+$/.test(source) ? BigInt(source) : value;
};

function parseExactly(text: string): unknown {
  return JSON.parse(text, withExactIntegers);
}
