/** Reads input from memory as `quorate import` reads a file. */
import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import type { Warn } from '../entry.ts';
import { openEntries, type ReadOptions } from '../formats.ts';
import { type Renaming, renameEntries } from '../renaming.ts';

type Options = Renaming & ReadOptions & { readonly name?: string; readonly isPipe?: boolean };

/** Returns `KEY=VALUE` for each entry. The result must not depend on where the chunks end. */
export async function read(input: string | Buffer, options: Options = {}): Promise<string[]> {
  const whole = await readInChunks(Buffer.from(input), 1 << 16, options);
  assert.deepEqual(await readInChunks(Buffer.from(input), 3, options), whole);
  return whole;
}

export async function readWarnings(input: string, options: Options = {}): Promise<string> {
  const warnings: string[] = [];
  await readInChunks(Buffer.from(input), 1 << 16, options, (message) => warnings.push(message));
  return warnings.join('\n');
}

async function readInChunks(bytes: Buffer, size: number, options: Options, warn?: Warn): Promise<string[]> {
  const { name = 'f', isPipe = false } = options;
  const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
    bytes.subarray(at * size, (at + 1) * size),
  );
  const readEntries = await openEntries(() => Readable.from(chunks), { name, isPipe }, options);
  const shown: string[] = [];
  for await (const { key, value, isLeased, hasFlags } of renameEntries(readEntries(warn), name, options, warn))
    shown.push(`${key.toString()}=${value.toString()}${isLeased ? ' leased' : ''}${hasFlags ? ' flags' : ''}`);
  return shown;
}

export const savings: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8': (text) => Buffer.from(text),
  'a byte order mark and CRLF': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  'CR line endings': (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'UTF-16, as PowerShell redirects it': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'big-endian UTF-16': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
  'blank lines and no final newline': (text) => Buffer.from(`\n${text.replaceAll('\n', ' \n\n').trimEnd()}`),
};
