/** Recognizes the format of the input, and chooses its reader. */
import { UserError } from '../../node/text/user-error.ts';
import { beginsEntries, readEntries } from './entries.ts';
import { type Entry, FORMAT_ADVICE, type Warn } from './entry.ts';
import { parseEnvFile } from './env-file.ts';
import { parseObjectFile } from './object-file.ts';
import { type JsonFields, type JsonRecord, readRecords } from './records.ts';
import { describeResponse } from './responses.ts';
import { decodeText } from './text.ts';

export const FORMATS = ['json', 'yaml', 'env'] as const;
export type Format = (typeof FORMATS)[number];

/** Reads the input from its start. */
export type EntryReader = (warn?: Warn) => AsyncIterable<Entry> | Iterable<Entry>;

type TextReader = () => AsyncIterable<string>;

/** Objects and .env files are parsed in memory. Entries are streamed, and have no limit. */
const MAX_DOCUMENT_MIB = 4;
const HEAD_CHARACTERS = 64 * 1024;

/** @throws {UserError} if the format is unknown, or an object or .env file has a mistake */
export async function openEntries(
  readChunks: () => AsyncIterable<Buffer>,
  name: string,
  chosen?: Format,
): Promise<EntryReader> {
  const readText = () => decodeText(readChunks(), name);
  const format = chosen ?? (await detectFormat(readText, name));
  if (format === 'entries') return (warn = () => {}) => readEntries(readRecords(readText(), name), name, warn);
  const text = await readStart(readText, MAX_DOCUMENT_MIB * 2 ** 20);
  if (Buffer.byteLength(text) > MAX_DOCUMENT_MIB * 2 ** 20) {
    throw new UserError(
      `${name} exceeds ${MAX_DOCUMENT_MIB} MiB, the limit for an object or a .env file: split it, or convert it to {"key":"KEY","value":"VALUE"} lines`,
    );
  }
  if (format === 'json') await assertOneDocument(readText, name);
  const entries = format === 'env' ? parseEnvFile(text, name) : parseObjectFile(text, name);
  if (entries.length === 0) throw new UserError(`${name} has no keys; ${FORMAT_ADVICE}`);
  return () => entries;
}

async function detectFormat(readText: TextReader, name: string): Promise<Format | 'entries'> {
  const head = (await readStart(readText, HEAD_CHARACTERS)).trimStart();
  if (head.startsWith('```')) throw new UserError(`${name} starts with a Markdown code fence: remove the fence lines`);
  const isNamedYaml = /\.ya?ml$/i.test(name);
  // The content comes first, because an export can have any file name.
  if (/^(?:[{[]|$)/.test(head)) {
    try {
      for await (const [first] of readRecords(readText(), name))
        if (first !== undefined) return detectJsonFormat(first, name);
      return 'entries';
    } catch (error) {
      // YAML's flow style also begins with a brace, but does not need to quote names.
      if (!isNamedYaml || /^\{\s*"/.test(head)) throw error;
    }
  }
  if (isNamedYaml) return 'yaml';
  if (/\.env$/i.test(name)) return 'env';
  // These formats can look like a .env file or YAML, but quote and escape differently.
  if (!/\.(?:toml|ini|properties|[ct]sv)$/i.test(name)) {
    const firstLine = /^[ \t]*([^#\s].*)/m.exec(head)?.[1] ?? '';
    if (/^(?:\/[/*]\s|\{)/.test(firstLine))
      throw new UserError(`${name} starts with a comment, which JSON does not allow: remove it`);
    if (/^(?:export\s+)?[\p{L}\p{N}_./-]+\s*=/u.test(firstLine)) return 'env';
    if (/^(?:---|%YAML|(?:"[^"]*"|'[^']*'|[^\s,]+) *:)(?:\s|$)/.test(firstLine)) return 'yaml';
  }
  throw new UserError(`${name} has an unknown format: convert it, or specify --format. quorate ${FORMAT_ADVICE}`);
}

function detectJsonFormat(first: JsonRecord, name: string): 'entries' | 'json' {
  if (beginsEntries(first)) return 'entries';
  const response = describeResponse(first.value as JsonFields);
  if (response === null) return 'json';
  throw new UserError(`${name} looks like ${response}. To import its fields as keys, use --format json`);
}

/** Returns the whole text, or a start that is longer than `characters`. */
async function readStart(readText: TextReader, characters: number): Promise<string> {
  let text = '';
  for await (const piece of readText()) {
    text += piece;
    if (text.length > characters) break;
  }
  return text;
}

async function assertOneDocument(readText: TextReader, name: string): Promise<void> {
  let count = 0;
  for await (const records of readRecords(readText(), name)) {
    for (const { place, position } of records) {
      if (place === 'Document' && ++count > 1)
        throw new UserError(`${name}, ${position}: a second JSON value follows the object; ${FORMAT_ADVICE}`);
    }
  }
}
