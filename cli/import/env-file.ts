/**
 * Reads a .env file. The format has no standard, and Node's parser silently skips or shortens what it does not
 * understand. So it gets one assignment at a time, and none that other programs would read differently. Pure.
 */
import { parseEnv } from 'node:util';
import { UserError } from '../../node/text/user-error.ts';
import type { Entry } from './entry.ts';
import { countNewlines } from './text.ts';

/** An assignment, whose quoted value may span lines, or any other line. */
const STATEMENT =
  /[ \t]*(?:(?:export[ \t]+)?(?<key>[\p{L}\p{M}\p{N}_./-]+)[ \t]*=(?<quoted>[ \t]*(?:"[^"]*"|'[^']*'))?)?(?<rest>[^\n]*)\n/gu;

/** @throws {UserError} with the line of the first mistake */
export function parseEnvFile(text: string, name: string): Entry[] {
  const entries = new Map<string, Entry>();
  let line = 1;
  for (const match of `${text}\n`.matchAll(STATEMENT)) {
    const position = `line ${line}`;
    line += countNewlines(match[0]);
    const mistake = (why: string) => new UserError(`${name}, ${position}: ${why}`);
    const { key, quoted = '', rest = '' } = match.groups!;
    if (key === undefined) {
      if (/^\s*(?:#|$)/.test(rest)) continue;
      throw mistake('expected NAME=VALUE, or a comment that starts with #');
    }
    const typed = `${quoted}${rest.split(/[ \t]#/, 1)[0]}`.trim();
    const ambiguity = findAmbiguity(typed);
    // The value may be a secret, so the message omits it.
    if (ambiguity !== null) throw mistake(`the value of ${key} ${ambiguity}: ${suggestRemedy(typed)}`);
    const earlier = entries.get(key);
    if (earlier !== undefined) throw mistake(`${key} is already set on ${earlier.position}: remove one of them`);
    entries.set(key, { key: Buffer.from(key), value: Buffer.from(parseEnv(`VALUE=${typed}`)['VALUE']!), position });
  }
  return [...entries.values()];
}

function findAmbiguity(typed: string): string | null {
  if (/^'[^']*'$/.test(typed)) return null;
  if (/\$[\w{($]/.test(typed)) return "has a '$', but import does not expand variables";
  if (/^".*\\[^n]/s.test(typed) || typed.endsWith('\\')) return 'has a backslash that may be an escape';
  if (/^"[^"]*"$/.test(typed)) return null;
  if (/^["']/.test(typed)) return 'has no closing quote, or text after it';
  if (/^[`\u2018\u201c]/.test(typed)) return 'starts with a backtick or a typographic quote';
  return typed.includes('#') ? "has a '#' that may start a comment" : null;
}

function suggestRemedy(typed: string): string {
  return typed.slice(1, -1).includes("'")
    ? 'single quotes cannot contain an apostrophe, so import such a value from JSON or YAML'
    : 'put the exact text in single quotes';
}
