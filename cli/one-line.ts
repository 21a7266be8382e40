/**
 * Keeps user data on one output line. A newline in a value would otherwise look like another key or change to a
 * line-based reader.
 */

const CONTROL_CHARACTERS = /[\p{Cc}\u2028\u2029]/gu;

/** Returns the text unchanged, or as a JSON string if it contains control characters. */
export function inOneLine(text: string): string {
  if (text.search(CONTROL_CHARACTERS) < 0) return text;
  // JSON.stringify does not escape U+007F and higher, although some of these characters also end a line.
  return JSON.stringify(text).replace(
    CONTROL_CHARACTERS,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
