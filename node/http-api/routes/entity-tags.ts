/** Parses the entity tag lists of conditional headers (RFC 9110, sections 5.6.1 and 8.8.3). */

/** The text between the quotes of each tag, or `Any` for `*`. */
export type EntityTags = 'Any' | readonly string[];

/** Matches an optional list element followed by a comma or the end. A tag may itself contain commas. */
const ELEMENT = /[ \t]*(?:(?:W\/)?"([\x21\x23-\x7e\x80-\xff]*)"[ \t]*)?(,|$)/y;

/**
 * Parses a list of tags. Weak tags are treated as strong: a compressing proxy weakens the tag, but the revision in it
 * still identifies the value.
 *
 * @returns null if the list is malformed or empty
 */
export function parseEntityTags(text: string): EntityTags | null {
  if (text.trim() === '*') return 'Any';
  const tags: string[] = [];
  ELEMENT.lastIndex = 0;
  for (;;) {
    const element = ELEMENT.exec(text);
    if (element === null) return null;
    const [, tag, end] = element;
    if (tag !== undefined) tags.push(tag);
    if (end === '') return tags.length === 0 ? null : tags;
  }
}
