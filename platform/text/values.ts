/** Parsers for setting values. Values from every source arrive as strings. */
import * as z from 'zod';
import { parseDuration } from './duration.ts';
import { readSize } from './size.ts';

export type TextType<T> = z.ZodType<T, string>;

/** @param allowed a description of the allowed values that completes the sentence "must be …" */
function parsed<T>(allowed: string, parse: (text: string) => T | null): TextType<T> {
  return z.string().transform((text, context) => {
    const value = parse(text.trim());
    if (value !== null) return value;
    context.addIssue({ code: 'custom', message: `must be ${allowed}` });
    return z.NEVER;
  });
}

export function textMatching(pattern: RegExp, allowed: string): TextType<string> {
  return parsed(allowed, (text) => (pattern.test(text) ? text : null));
}

export const filePath: TextType<string> = textMatching(/./, 'a path');

export const bool: TextType<boolean> = parsed('true or false', (text) =>
  /^true$/i.test(text) ? true : /^false$/i.test(text) ? false : null,
);

export function oneOf<const T extends string>(values: readonly T[]): TextType<T> {
  return parsed(`one of ${values.join(', ')}`, (text) => values.find((value) => value === text) ?? null);
}

export function integer(min: number, max: number): TextType<number> {
  const inRange = between(min, max);
  return parsed(`a whole number from ${min} to ${max}`, (text) => (/^\d+$/.test(text) ? inRange(Number(text)) : null));
}

/** Parses a duration into milliseconds. A unit is required to avoid ambiguity, except for 0. */
export function durationMs(min: string, max: string): TextType<number> {
  const inRange = between(readDuration(min)!, readDuration(max)!);
  return parsed(`a duration such as 100ms, 1s, 5m or 2h, from ${min} to ${max}`, (text) => inRange(readDuration(text)));
}

/** Like `durationMs`, but a whole number without a unit is hours, as in etcd's `--auto-compaction-retention`. */
export function durationOrHoursMs(min: string, max: string): TextType<number> {
  return z
    .string()
    .transform((text) => (/^\d+$/.test(text.trim()) ? `${text.trim()}h` : text))
    .pipe(durationMs(min, max));
}

/**
 * Returns the duration in milliseconds, or null if it is invalid or not a whole number of milliseconds. Durations are
 * never rounded.
 */
function readDuration(text: string): number | null {
  const exactMs = parseDuration(text);
  if (exactMs === null) return null;
  const wholeMs = Math.round(exactMs);
  // Allow for floating-point error: 1.005 s is not exactly 1005 ms.
  return Math.abs(exactMs - wholeMs) <= 1e-6 * wholeMs ? wholeMs : null;
}

/** Parses a size into bytes. */
export function sizeBytes(min: string, max: string): TextType<number> {
  const inRange = between(readSize(min)!, readSize(max)!);
  return parsed(`a size such as 512KiB, 64MiB or 1GB, from ${min} to ${max}`, (text) => inRange(readSize(text)));
}

function between(min: number, max: number): (value: number | null) => number | null {
  return (value) => (value !== null && value >= min && value <= max ? value : null);
}

/**
 * An address: `host:port`, `[::1]:port`, or a host template such as `{{private}}:2380`, which is expanded at startup.
 */
export const hostAndPort: TextType<string> = parsed(
  'HOST:PORT, where HOST is a name, an IPv4 address, an IPv6 address in brackets or a template such as {{private}}',
  (text) => {
    const match = /^(?:\[[0-9a-fA-F:.]+\]|(?:[\w.-]|\{\{[^{}]+\}\})+):(\d+)$/.exec(text);
    return match !== null && Number(match[1]) <= 65_535 ? text : null;
  },
);

const urlPattern = /^https?:\/\/(?:\[[0-9a-fA-F:.]+\]|(?:[\w.-]|\{\{[^{}]+\}\})+)(?::\d+)?$/;
/** Normalizes a URL: removes a trailing slash and lowercases the scheme. */
const normalizeUrl = (text: string): string =>
  text.replace(/\/$/, '').replace(/^https?:/i, (scheme) => scheme.toLowerCase());

/** A URL, whose host may be a template as in `hostAndPort`. */
export const url: TextType<string> = parsed('a URL such as http://10.0.0.1:2379, without a path', (text) =>
  urlPattern.test(normalizeUrl(text)) ? normalizeUrl(text) : null,
);

export const urls: TextType<readonly string[]> = parsed(
  'a comma-separated list of URLs such as http://10.0.0.1:2379',
  (text) => {
    const list = splitList(text).map(normalizeUrl);
    return list.length > 0 && list.every((item) => urlPattern.test(item)) ? list : null;
  },
);

export const hostNames: TextType<readonly string[]> = parsed(
  'a comma-separated list of host names without ports, such as dev.example.com, or *',
  (text) => {
    const list = splitList(text.toLowerCase());
    return list.length > 0 && list.every((item) => /^(?:\*|[\w-]+(?:\.[\w-]+)*)$/.test(item)) ? list : null;
  },
);

export type NamedUrl = { readonly name: string; readonly url: string };

export const namedUrls: TextType<readonly NamedUrl[]> = parsed(
  'a comma-separated list of NAME=URL with unique names and URLs, such as ' +
    'a=http://10.0.0.1:2379,b=http://10.0.0.2:2379',
  (text) => {
    const list = splitList(text).map((item) => {
      const [name = '', address = ''] = item.split(/=(.*)/s);
      return { name, url: normalizeUrl(address) };
    });
    const isWhole = list.length > 0 && list.every((item) => item.name !== '' && urlPattern.test(item.url));
    const isUnique =
      new Set(list.map((item) => item.name)).size === list.length &&
      new Set(list.map((item) => item.url)).size === list.length;
    return isWhole && isUnique ? list : null;
  },
);

export type NamedAddress = { readonly name: string; readonly address: string };

export const namedAddresses: TextType<readonly NamedAddress[]> = parsed(
  'a comma-separated list of NAME=HOST:PORT with unique names and addresses, such as a=10.0.0.1:2380,b=10.0.0.2:2380',
  (text) => {
    const list = splitList(text).map((item) => {
      const [name = '', address = ''] = item.split(/=(.*)/s);
      return { name, address };
    });
    const isWhole = list.every(
      ({ name, address }) => name !== '' && !address.includes('{') && hostAndPort.safeParse(address).success,
    );
    const isUnique = new Set(list.flatMap(({ name, address }) => [name, address])).size === 2 * list.length;
    return list.length > 0 && isWhole && isUnique ? list : null;
  },
);

function splitList(text: string): string[] {
  return text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
}
