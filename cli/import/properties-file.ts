/** Reads a .properties file as Java does. Java accepts almost any text, so likely mistakes cause a warning. Pure. */
import { Comment, Pair, parseLines } from 'dot-properties';
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import type { Entry, Warn } from './entry.ts';
import { Problems } from './problems.ts';
import { countNewlines, encodingError } from './text.ts';

/** Spring Boot separates the settings of its profiles with this comment. */
const DOCUMENT_SEPARATOR = /^[#!]---\s*$/;
const VALID_ESCAPE = /\\(?:u[\da-fA-F]{4}|[tnrf\\:=#!"' ])/g;
/** Captures other escapes, so that an escaped backslash does not continue its line. */
const CONTINUATION = /(\\[^\n])|\\\n[ \t\f]*/g;
/** A deliberate continuation is usually indented, or follows a list separator. */
const JOINED_SETTING = /[^\s,;&?]\\\n[\w.-]+ *=/;

/**
 * @param hasInvalidBytes whether U+FFFD in the text stands for bytes that are not UTF-8
 * @throws {UserError} with the line of each mistake
 */
export function parsePropertiesFile(text: string, name: string, warn: Warn, hasInvalidBytes = false): Entry[] {
  const entries = new Map<string, Entry>();
  const problems = new Problems();
  let [line, offset] = [1, 0];
  let hasDocumentEnded = false;
  for (const node of parseLines(text, true)) {
    line += countNewlines(text.slice(offset, node.range[0]));
    [offset] = node.range;
    if (node instanceof Comment && entries.size > 0) hasDocumentEnded ||= DOCUMENT_SEPARATOR.test(node.comment);
    if (!(node instanceof Pair)) continue;
    const typedText = text.slice(offset, node.range.at(-1));
    // Java joins the lines first, so a line can end within an escape. The parser does not.
    const joinedText = typedText.replace(CONTINUATION, '$1');
    const [pair] = parseLines(joinedText, true);
    if (!(pair instanceof Pair)) continue;
    const position = `line ${line}`;
    if (hasDocumentEnded)
      problems.abort(new UserError(`${name}, ${position}: a second document begins: import each one separately`));
    // The value may be a secret, so the messages omit it.
    const subject = `${name}, ${position}: '${printable(pair.key)}'`;
    if (hasInvalidBytes && typedText.includes('\ufffd')) problems.abort(encodingError(name, position));
    const bareText = joinedText.replace(VALID_ESCAPE, '_');
    const mistake = findMistake(pair, bareText, entries.get(pair.key));
    if (mistake !== null) problems.add(`${subject} ${mistake}`);
    const surprise = findSurprise(pair, typedText, bareText, pair.separator(joinedText) ?? '');
    if (surprise !== null) warn(`${subject} ${surprise}`);
    entries.set(pair.key, { key: Buffer.from(pair.key), value: Buffer.from(pair.value), position });
  }
  problems.throwIfAny();
  return [...entries.values()];
}

/** @param bareText the pair on one line, with a placeholder for each valid escape */
function findMistake({ key, value }: Pair, bareText: string, earlier: Entry | undefined): string | null {
  if (key === '') return 'is an empty name: add a name, or remove the line';
  if (/[\u00a0\u200b\ufeff]/.test(key)) return 'has a no-break space or an invisible character: retype the name';
  if (bareText.includes('\\u')) return 'has \\u without four hexadecimal digits: write a literal backslash as \\\\';
  if (!key.isWellFormed() || !value.isWellFormed()) return 'has an unpaired surrogate: correct its \\u escapes';
  if (earlier === undefined || Buffer.from(value).equals(earlier.value)) return null;
  return `is already set on ${earlier.position}, to a different value: remove one of them`;
}

function findSurprise({ value }: Pair, typedText: string, bareText: string, separator: string): string | null {
  if (!/[=:]/.test(separator)) return "is imported as a key, although no '=' or ':' follows it";
  if (JOINED_SETTING.test(typedText))
    return 'includes the next line: write a final backslash as \\\\, or indent that line';
  if (bareText.includes('\\')) return 'loses a backslash that starts no escape: write a literal backslash as \\\\';
  if (/^[\u00a0\u200b]/.test(value)) return 'has a value that starts with a no-break space or an invisible character';
  if (/^(?:"[^"]*"|'[^']*')$/.test(value)) return 'keeps the quotes around its value';
  return value !== '' && /\s$/.test(bareText) ? 'keeps the spaces at the end of its value' : null;
}
