/** Splits concatenated JSON objects, as in the body of a streaming call, and parses them without rounding integers. */
import { type JsonDocument, scanDocument } from '../../admission/json-cost.ts';

/** In valid JSON, a quote after a word character ends a string, so this never matches inside one. */
const LONG_INTEGER_FIELD = /("(?<=\w")\s*:\s*)(-?[1-9]\d{15,19})(?=[\s,}])/g;
const DIGITS = '#digits';

/** Scans each document only when the caller asks for it. */
export function* splitDocuments(text: string): Generator<JsonDocument, void, undefined> {
  for (let rest = text.trimStart(); rest !== '';) {
    const document = scanDocument(rest);
    yield document;
    rest = rest.slice(document.text.length).trimStart();
  }
}

/**
 * Some clients send lease IDs as numbers, which `JSON.parse` would round above 2^53. Such a field becomes an object for
 * `longIntegerOf`. A reviver would multiply the time and the memory of every value in the document.
 *
 * @throws SyntaxError
 */
export function parseDocument(text: string): unknown {
  return JSON.parse(text.replace(LONG_INTEGER_FIELD, `$1{"${DIGITS}":"$2"}`));
}

/** The digits of a long integer from `parseDocument`, or undefined for any other value. */
export function longIntegerOf(value: unknown): unknown {
  return (value as Record<string, unknown> | null)?.[DIGITS];
}
