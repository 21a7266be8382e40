/**
 * Checks what a program hands over. JavaScript knows no types, and what comes from `JSON.parse` has none for TypeScript
 * either: a number would be written as that many NUL bytes, and a put with a misspelt `ifAbsent` would overwrite.
 */
import { QuorateError } from './errors.ts';

/** What an argument may be, and what to say of one that is something else. */
export type Kind = { readonly isMet: (value: unknown) => boolean; readonly wanted: string };

/** The options of a call by name: the compiler sees to it that none is left out. */
export type Kinds<Options = Record<string, unknown>> = { readonly [Name in keyof Options]-?: Kind };

export const textOrBytes: Kind = {
  isMet: (value) => typeof value === 'string' || isBuffer(value),
  wanted: 'a string or a Uint8Array; convert other values with String(…) or JSON.stringify(…)',
};
export const text: Kind = { isMet: (value) => typeof value === 'string', wanted: 'text' };
/** Revisions, lease ids, limits: all travel as digits, so digits may come as text, too. */
export const wholeNumber: Kind = {
  isMet: (value) => (typeof value === 'number' ? Number.isSafeInteger(value) : /^\d+$/.test(digitsOf(value))),
  wanted: 'a whole number',
};
export const duration: Kind = {
  isMet: (value) => value === null || (typeof value === 'number' && value >= 0),
  wanted: 'a number of milliseconds',
};
export const seconds: Kind = { isMet: (value) => typeof value === 'number', wanted: 'a number of seconds' };
export const timeOfDay: Kind = {
  isMet: (value) => typeof value === 'string' || Object.prototype.toString.call(value) === '[object Date]',
  wanted: 'a Date or an RFC 3339 string such as 2026-12-18T14:05:00Z',
};
export const flag: Kind = {
  isMet: (value) => value === null || typeof value === 'boolean',
  wanted: 'true or false',
};
export const callback: Kind = { isMet: (value) => typeof value === 'function', wanted: 'a function' };
export const abortSignal: Kind = {
  // Signals of other realms, as in Jest, and of polyfills are none of this AbortSignal's instances.
  isMet: (value) => value === null || (typeof value === 'object' && 'aborted' in value! && 'addEventListener' in value),
  wanted: 'an AbortSignal, such as the `signal` of an AbortController',
};

/** @throws {QuorateError} `invalid_request` that names the argument, the type that it has, and what it may be */
export function checkArgument(name: string, value: unknown, kind: Kind): void {
  if (!kind.isMet(value)) throw invalid(`${name} is ${typeNameOf(value)}; it must be ${kind.wanted}`);
}

/** Options that mean nothing to some calls, and no harm: programs keep them in one object that they give to all calls. */
const SHARED: ReadonlySet<string> = new Set(['timeoutMs', 'consistency']);

/** Refuses options of another type, and those that the call does not know: most are misspelt. */
export function checkOptions(options: object, kinds: Kinds): void {
  if (typeof options !== 'object' || options === null)
    throw invalid(`the options are ${typeNameOf(options)}; they must be an object`);
  for (const [name, value] of Object.entries(options)) {
    const kind = Object.hasOwn(kinds, name) ? kinds[name] : undefined;
    if (value === undefined || (kind === undefined && SHARED.has(name))) continue;
    if (kind === undefined)
      throw invalid(`unknown option '${name}'; this call accepts ${Object.keys(kinds).join(', ')}`);
    checkArgument(`the option '${name}'`, value, kind);
  }
}

function invalid(message: string): QuorateError {
  return new QuorateError('invalid_request', message);
}

/** Views of larger elements are left out: taken one by one, those would lose all but their lowest byte. */
function isBuffer(value: unknown): boolean {
  if (ArrayBuffer.isView(value)) return 'BYTES_PER_ELEMENT' in value && value.BYTES_PER_ELEMENT === 1;
  return /^\[object (?:Shared)?ArrayBuffer\]$/.test(Object.prototype.toString.call(value));
}

function digitsOf(value: unknown): string {
  return typeof value === 'string' || typeof value === 'bigint' ? String(value) : '';
}

function typeNameOf(value: unknown): string {
  if (value === undefined || value === null || Number.isNaN(value)) return String(value);
  const name = typeof value === 'object' ? (value.constructor?.name ?? 'Object') : typeof value;
  return `${/^[aeiou]/i.test(name) ? 'an' : 'a'} ${name}`;
}
