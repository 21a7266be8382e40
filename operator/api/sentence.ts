/** Builds the sentences of conditions and events. Pure. */

/** The text with one full stop at its end, whatever it ended with. */
export function sentence(text: string): string {
  return `${text.trim().replace(/[.\s]+$/, '')}.`;
}

/** The text with a capital at its beginning and one full stop at its end. */
export function wholeSentence(text: string): string {
  return capitalized(sentence(text));
}

/** The text with a capital at its beginning. Names (spec.version, db-0) keep their letters. */
export function capitalized(text: string): string {
  return /^\S*[-.\d]\w/.test(text) ? text : `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}

/** The names as `a`, `a and b`, or `a, b and c`. */
export function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** The verb for one or for several, such as `is` and `are`. */
export function verb(names: readonly unknown[], one: string, several: string): string {
  return names.length === 1 ? one : several;
}
