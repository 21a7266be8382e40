/** Option parsers for commander. Each error says in one line which values are allowed. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { InvalidArgumentError } from 'commander';
import { parseDuration } from '../node/config/duration.ts';
import { readSize } from '../node/config/size.ts';
import { unexpandedPathProblem } from '../node/config/unexpanded-path.ts';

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

/** Parses a lease ID: a decimal int64, as in the API. */
export function parseLease(text: string): string {
  if (!/^[1-9]\d{0,18}$/.test(text))
    throw new InvalidArgumentError('It must be a decimal lease ID, as printed by `lease grant`.');
  return text;
}

/**
 * Parses a data directory. An unexpanded `~` or variable is rejected, unless a cluster already exists at that literal
 * path.
 */
export function parseDataDirectory(directory: string): string {
  const mistake = unexpandedPathProblem(directory);
  if (mistake === null || existsSync(join(directory, 'cluster.json'))) return directory;
  throw new InvalidArgumentError(`It ${mistake}.`);
}

export function parseEndpoints(text: string): string[] {
  const endpoints = text
    .split(',')
    .map((endpoint) => endpoint.trim().replace(/^https?:/i, (scheme) => scheme.toLowerCase()))
    .filter((endpoint) => endpoint !== '');
  for (const endpoint of endpoints) {
    if (!/^https?:\/\/[^/]+\/?$/.test(endpoint) || !URL.canParse(endpoint)) {
      throw new InvalidArgumentError(`'${endpoint}' is not a URL such as http://127.0.0.1:2379.`);
    }
  }
  if (endpoints.length === 0) throw new InvalidArgumentError('It must be one or more URLs, separated by commas.');
  return endpoints;
}
