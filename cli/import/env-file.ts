/**
 * Reads a .env file. The format has no standard, and Node's parser silently skips or shortens what it does not
 * understand. So it gets one assignment at a time, and none that other programs would read differently. Pure.
 */
import { parseEnv } from 'node:util';
import type { Entry, Warn } from './entry.ts';
import { Problems } from './problems.ts';
import { countNewlines } from './text.ts';

/** An assignment, whose quoted value may span lines, or any other line. */
const STATEMENT =
  /[ \t]*(?:(?:export[ \t]+)?(?<key>[\p{L}\p{M}\p{N}_./-]+)[ \t]*=(?<quoted>[ \t]*(?:"[^"]*"|'[^']*'))?)?(?<rest>[^\n]*)\n/gu;

const VARIABLE = /\$[\w{($]/;
const PROPERTIES_ESCAPE = /\\(?:[:=#!]|u[\da-fA-F]{4})/;

/**
 * @param warn reports signs of another format; omit it if the format is certain
 * @throws {UserError} with the line of each mistake
 */
export function parseEnvFile(text: string, name: string, warn?: Warn): Entry[] {
  const entries = new Map<string, Entry>();
  const problems = new Problems();
  let line = 1;
  for (const match of `${text}\n`.matchAll(STATEMENT)) {
    const position = `line ${line}`;
    line += countNewlines(match[0]);
    const report = (why: string) => problems.add(`${name}, ${position}: ${why}`);
    const { key, quoted = '', rest = '' } = match.groups!;
    if (key === undefined) {
      if (!/^\s*(?:#|$)/.test(rest)) report('expected NAME=VALUE, or a comment that starts with #');
      continue;
    }
    const typed = `${quoted}${rest.split(/[ \t]#/, 1)[0]}`.trim();
    const ambiguity = findAmbiguity(typed);
    // The value may be a secret, so the message omits it.
    if (ambiguity !== null) report(`the value of ${key} ${ambiguity}: ${suggestRemedy(typed)}`);
    if (quoted === '' && PROPERTIES_ESCAPE.test(typed)) {
      warn?.(
        `${name}, ${position}: the value of ${key} keeps its backslashes, as in a .env file: to decode Java's escapes, use --format properties`,
      );
    }
    const earlier = entries.get(key);
    if (earlier !== undefined) report(`${key} is already set on ${earlier.position}: remove one of them`);
    entries.set(key, {
      key: Buffer.from(key),
      value: Buffer.from(parseEnv(`VALUE=${typed}`)['VALUE'] ?? ''),
      position,
    });
  }
  problems.throwIfAny();
  return [...entries.values()];
}

function findAmbiguity(typed: string): string | null {
  if (/^'[^']*'$/.test(typed)) return null;
  if (VARIABLE.test(typed)) return "has a '$', but import does not expand variables";
  if (/^".*\\[^n]/s.test(typed) || typed.endsWith('\\')) return 'has a backslash that may be an escape';
  if (/^"[^"]*"$/.test(typed)) return null;
  if (/^["']/.test(typed)) return 'has no closing quote, or text after it';
  if (/^[`\u2018\u201c]/.test(typed)) return 'starts with a backtick or a typographic quote';
  return typed.includes('#') ? "has a '#' that may start a comment" : null;
}

function suggestRemedy(typed: string): string {
  const quoting = typed.slice(1, -1).includes("'")
    ? 'note that single quotes cannot contain an apostrophe, and import the value from JSON or YAML'
    : 'put the exact text in single quotes';
  return VARIABLE.test(typed) ? `replace the variable with its value. To keep a literal '$', ${quoting}` : quoting;
}
