/** Builds the sentences of conditions and events. Pure. */

/** Ends the text with exactly one period. */
export function sentence(text: string): string {
  return `${text.trim().replace(/[.\s]+$/, '')}.`;
}

/** Capitalizes the text and ends it with exactly one period. */
export function wholeSentence(text: string): string {
  return capitalized(sentence(text));
}

/** Capitalizes the text, unless it starts with a name such as spec.version or db-0. */
export function capitalized(text: string): string {
  return /^\S*[-.\d]\w/.test(text) ? text : `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}

export function isSingleSentence(text: string): boolean {
  return !text.includes('. ');
}

/** The names as `a`, `a and b`, or `a, b and c`. */
export function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** Chooses the singular or plural verb, such as `is` or `are`. */
export function verb(names: readonly unknown[], one: string, several: string): string {
  return names.length === 1 ? one : several;
}
