/** Option parsers for commander. Each error says in one line which values are allowed. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { InvalidArgumentError } from 'commander';
import { parseDuration } from '../../platform/text/duration.ts';
import { readSize } from '../../platform/text/size.ts';
import { unexpandedPathProblem } from '../../platform/text/unexpanded-path.ts';
import { UserError } from '../../platform/text/user-error.ts';

/** Parses a duration of up to one minute, such as `500ms` or `5s`, into milliseconds. */
export function parseDurationMs(text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs === null) throw new InvalidArgumentError('It must be a duration such as 500ms, 5s or 1m.');
  if (durationMs < 1 || durationMs > 60_000) throw new InvalidArgumentError('It must be from 1ms to 60s.');
  return durationMs;
}

export function parseWhole(text: string): number {
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw new InvalidArgumentError('It must be a whole number.');
  return value;
}

export function parsePositive(text: string): number {
  const value = parseWhole(text);
  if (value === 0) throw new InvalidArgumentError('It must be a positive whole number.');
  return value;
}

/** Parses a size such as `512KiB`, `64MiB` or `1GB` into bytes. */
export function parseSizeBytes(text: string): number {
  const bytes = readSize(text);
  if (bytes === null || !Number.isSafeInteger(bytes) || bytes === 0)
    throw new InvalidArgumentError('It must be a size such as 512KiB, 64MiB or 1GB.');
  return bytes;
}

export type User = { readonly name: string; readonly password: string | null };

/** Parses a user in etcdctl's syntax: `NAME` or `NAME:PASSWORD`. */
export function parseUser(text: string): User {
  const [, name = '', password = null] = /^([^:]*)(?::(.*))?$/s.exec(text) ?? [];
  if (name === '' || password === '') throw new InvalidArgumentError('It must be NAME or NAME:PASSWORD.');
  return { name, password };
}

/**
 * Parses a lease ID to a decimal int64, as in the API. etcdctl prints 16 hexadecimal digits. If those also form a
 * decimal number, they need the prefix `0x`.
 */
export function parseLease(text: string): string {
  if (/^[1-9]\d{0,18}$/.test(text)) return text;
  const id = /^(?:0x[\da-f]{1,16}|[\da-f]{16})$/i.test(text) ? BigInt(text.replace(/^(?:0x)?/i, '0x')) : 0n;
  if (id > 0n && id < 2n ** 63n) return String(id);
  throw new InvalidArgumentError(
    'It must be a decimal lease ID, or a hexadecimal one with 16 digits or the prefix 0x.',
  );
}

/**
 * Parses a data directory. An unexpanded `~` or variable is rejected, unless a cluster already exists at that literal
 * path.
 */
export function parseDataDirectory(directory: string): string {
  if (directory.trim() === '') throw new InvalidArgumentError('It must not be empty.');
  const mistake = unexpandedPathProblem(directory);
  if (mistake === null || existsSync(join(directory, 'cluster.json'))) return directory;
  throw new InvalidArgumentError(`It ${mistake}.`);
}

export function parseEndpoints(text: string): string[] {
  return endpointsOf(text, false);
}

export function parseEndpointsOrAddresses(text: string): string[] {
  return endpointsOf(text, true);
}

/** @param mayOmitScheme whether `HOST:PORT` is accepted; it is returned as it is */
function endpointsOf(text: string, mayOmitScheme: boolean): string[] {
  // Commander repeats the argument of an InvalidArgumentError.
  if (text.includes('@'))
    throw new UserError(
      'an endpoint must not contain a user name or password: remove them from the URL, and use --user',
      2,
    );
  const endpoints = text
    .split(',')
    .map((endpoint) => endpoint.trim().replace(/^https?:/i, (scheme) => scheme.toLowerCase()))
    .filter((endpoint) => endpoint !== '');
  for (const endpoint of endpoints) {
    const url = mayOmitScheme && /^[^/]+:\d+$/.test(endpoint) ? `http://${endpoint}` : endpoint;
    if (!/^https?:\/\/[^/]+\/?$/.test(url) || !URL.canParse(url)) {
      throw new InvalidArgumentError(`'${endpoint}' is not a URL such as http://127.0.0.1:2379.`);
    }
  }
  if (endpoints.length === 0) throw new InvalidArgumentError('It must be one or more URLs, separated by commas.');
  return endpoints;
}
