/** Recognizes the format of the input, and chooses its reader. */
import { UserError } from '../../platform/text/user-error.ts';
import { beginsEntries, readEntries } from './entries.ts';
import { type Entry, FORMAT_ADVICE, type Warn } from './entry.ts';
import { parseEnvFile } from './env-file.ts';
import { flatten } from './flatten.ts';
import { parseObjectFile } from './object-file.ts';
import { MAX_PROBLEMS } from './problems.ts';
import { parsePropertiesFile } from './properties-file.ts';
import { type JsonFields, type JsonRecord, readRecords } from './records.ts';
import { isRangeResponse, looksLikeErrorResponse } from './responses.ts';
import { checkAgainstSchema, type FileSchema } from './schema.ts';
import { decodeText } from './text.ts';
import { type Fields, stringLeaf } from './tree.ts';

export const FORMATS = ['json', 'yaml', 'env', 'properties'] as const;
type Format = (typeof FORMATS)[number];

export type ReadOptions = {
  /** Replaces the detection of the format. */
  readonly format?: Format | undefined;
  /** See `flatten`. */
  readonly depth?: number | undefined;
  readonly schema?: FileSchema | undefined;
};

/** Reads the input from its start. */
export type EntryReader = (warn?: Warn) => AsyncIterable<Entry> | Iterable<Entry>;

type Input = {
  /** The file name, or another name for messages. */
  readonly name: string;
  readonly isPipe: boolean;
};

type TextReader = () => AsyncIterable<string>;

/** Settings files are parsed in memory. Entries are streamed, and have no limit. */
const MAX_DOCUMENT_MIB = 4;
const HEAD_CHARACTERS = 64 * 1024;
const ENV_FILE_NAME = /\.env$/i;
const PROPERTIES_FILE_NAME = /\.properties$/i;

/** @throws {UserError} if the format is unknown, or a settings file has a mistake */
export async function openEntries(
  readChunks: () => AsyncIterable<Buffer>,
  input: Input,
  { format: chosen, depth, schema }: ReadOptions,
): Promise<EntryReader> {
  const { name } = input;
  const warnings: string[] = [];
  const collect: Warn = (message) => {
    if (warnings.length < MAX_PROBLEMS) warnings.push(message);
  };
  const readText = () => decodeText(readChunks(), name);
  // The comments of a .properties file can have any encoding.
  const readLossyText = () => decodeText(readChunks(), name, { isLossy: true });
  const format =
    chosen ?? (await detectFormat(PROPERTIES_FILE_NAME.test(name) ? readLossyText : readText, input, collect));
  if (format === 'entries') {
    if (depth === undefined && schema === undefined)
      return (warn = () => {}) => readEntries(readRecords(readText(), name), name, warn);
    throw new UserError(
      `${name} is empty or looks like an export, but ${depth === undefined ? '--schema' : '--depth'} requires a settings file. If it is one JSON object of settings, use --format json`,
    );
  }
  const text = await readStart(format === 'properties' ? readLossyText : readText, MAX_DOCUMENT_MIB * 2 ** 20);
  if (Buffer.byteLength(text) > MAX_DOCUMENT_MIB * 2 ** 20) {
    throw new UserError(
      `${name} exceeds ${MAX_DOCUMENT_MIB} MiB, the limit for an object, a .env file or a .properties file: split it, or convert it to {"key":"KEY","value":"VALUE"} lines`,
    );
  }
  if (format === 'json') await assertOneDocument(readText, name);
  const isCertainlyEnv = chosen === 'env' || ENV_FILE_NAME.test(name);
  let root: Fields;
  if (format === 'env') root = textFields(parseEnvFile(text, name, isCertainlyEnv ? undefined : collect));
  else if (format === 'properties')
    root = textFields(parsePropertiesFile(text, name, collect, await hasInvalidBytes(readText)));
  else root = parseObjectFile(text, name, depth !== undefined);
  const entries = root.size === 0 ? [] : flatten(root, name, depth);
  if (entries.length === 0) throw new UserError(`${name} has no keys; ${FORMAT_ADVICE}`);
  if (schema !== undefined) await checkAgainstSchema(root, name, schema);
  return (warn) => {
    for (const message of warnings) warn?.(message);
    return entries;
  };
}

/** These formats have neither types nor nesting, so every value is a string. */
function textFields(entries: readonly Entry[]): Fields {
  return new Map(
    entries.map(({ key, value, position }) => [key.toString(), { tree: stringLeaf(value.toString()), position }]),
  );
}

async function detectFormat(readText: TextReader, input: Input, warn: Warn): Promise<Format | 'entries'> {
  const { name } = input;
  // These formats can look like JSON or a .env file, but quote and escape differently.
  const unsupported = /\.(toml|ini)$/i.exec(name)?.[1]?.toUpperCase();
  if (unsupported !== undefined) {
    throw new UserError(
      `${name} is named like a file in ${unsupported} format, which is not supported: convert it, or specify --format. quorate ${FORMAT_ADVICE}`,
    );
  }
  const head = (await readStart(readText, HEAD_CHARACTERS)).trimStart();
  if (head.startsWith('```')) throw new UserError(`${name} starts with a Markdown code fence: remove the fence lines`);
  const isNamedYaml = /\.ya?ml$/i.test(name);
  // The content comes first, because an export can have any of the names below.
  if (/^(?:[{[]|$)/.test(head)) {
    try {
      for await (const [first] of readRecords(readText(), name))
        if (first !== undefined) return detectJsonFormat(first, input, warn);
      return 'entries';
    } catch (error) {
      // YAML's flow style also begins with a brace, but does not need to quote names.
      if (!isNamedYaml || /^\{\s*"/.test(head)) throw error;
    }
  }
  if (isNamedYaml) return 'yaml';
  if (ENV_FILE_NAME.test(name)) return 'env';
  if (PROPERTIES_FILE_NAME.test(name)) return 'properties';
  // A table's first row can look like a .env file or YAML.
  if (!/\.[ct]sv$/i.test(name)) {
    const firstLine = /^[ \t]*([^#\s].*)/m.exec(head)?.[1] ?? '';
    // A name can also start like a comment, as the path `/*` does.
    if (/^(?:\/[/*](?!\S*[=:]|\S+\s+[=:])|\{)/.test(firstLine))
      throw new UserError(`${name} starts with a comment, which JSON does not allow: remove it`);
    if (/^(?:export\s+)?[\p{L}\p{N}_./-]+\s*=/u.test(firstLine)) return 'env';
    if (/^(?:---|%YAML|(?:"[^"]*"|'[^']*'|[^\s,]+) *:)(?:\s|$)/.test(firstLine)) return 'yaml';
  }
  throw new UserError(`${name} has an unknown format: convert it, or specify --format. quorate ${FORMAT_ADVICE}`);
}

function detectJsonFormat(first: JsonRecord, { name, isPipe }: Input, warn: Warn): 'entries' | 'json' {
  if (beginsEntries(first)) return 'entries';
  const fields = first.value as JsonFields;
  const override = 'To import its fields as keys, use --format json';
  if (isRangeResponse(fields)) {
    throw new UserError(
      `${name} looks like a page of GET /v1/kv: use quorate export, or filter it with jq '.items[]'. ${override}`,
    );
  }
  if (looksLikeErrorResponse(fields)) {
    // Settings can look the same. A failed download is the likelier explanation only in a pipe.
    const guess = `${name} looks like an error response: check the command that produced it, and use curl with --fail`;
    if (isPipe) throw new UserError(`${guess}. ${override}`);
    warn(`${guess}. To omit this warning, use --format json`);
  }
  return 'json';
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

async function hasInvalidBytes(readText: TextReader): Promise<boolean> {
  try {
    await readStart(readText, Number.POSITIVE_INFINITY);
    return false;
  } catch (error) {
    if (error instanceof UserError) return true;
    throw error;
  }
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
