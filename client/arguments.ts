/**
 * Validates arguments at run time. JavaScript callers and values from `JSON.parse` have no static types. Without these
 * checks, the number 5 would be written as five NUL bytes, and a put with a misspelled `ifAbsent` would overwrite the
 * key.
 */
import { QuorateError } from './errors.ts';

/** A validator for an argument, with a description of the valid values for the error message. */
export type Kind = { readonly isMet: (value: unknown) => boolean; readonly wanted: string };

/** A validator for each option of a call. The compiler checks that none is missing. */
export type Kinds<Options = Record<string, unknown>> = { readonly [Name in keyof Options]-?: Kind };

export const textOrBytes: Kind = {
  isMet: (value) => typeof value === 'string' || isBuffer(value),
  wanted: 'a string or a Uint8Array; convert other values with String(…) or JSON.stringify(…)',
};
export const text: Kind = { isMet: (value) => typeof value === 'string', wanted: 'text' };
/** Revisions, lease IDs and limits are sent as digits, so strings of digits are also accepted. */
export const wholeNumber: Kind = {
  isMet: (value) => (typeof value === 'number' ? Number.isSafeInteger(value) : /^\d+$/.test(digitsOf(value))),
  wanted: 'a whole number',
};
export const integer: Kind = { isMet: Number.isSafeInteger, wanted: 'an integer within ±(2^53 - 1)' };
export const duration: Kind = {
  isMet: (value) => value === null || (typeof value === 'number' && value >= 0),
  wanted: 'a number of milliseconds',
};
export const seconds: Kind = { isMet: (value) => typeof value === 'number', wanted: 'a number of seconds' };
export const ttl: Kind = {
  isMet: (value) => Number.isSafeInteger(value) && (value as number) >= 1,
  wanted: 'a whole number of seconds, at least 1',
};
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
  // Signals from other realms, as in Jest, and from polyfills are not instances of this AbortSignal.
  isMet: (value) => value === null || (typeof value === 'object' && 'aborted' in value! && 'addEventListener' in value),
  wanted: 'an AbortSignal, such as the `signal` of an AbortController',
};

/** @throws {QuorateError} `invalid_request` with the argument's name, its actual type and the valid values */
export function checkArgument(name: string, value: unknown, kind: Kind): void {
  if (!kind.isMet(value)) throw invalid(`${name} is ${typeNameOf(value)}; it must be ${kind.wanted}`);
}

/**
 * Options that every call accepts, even if it ignores them, so that programs can pass one options object to all calls.
 */
const SHARED: ReadonlySet<string> = new Set(['timeoutMs', 'consistency']);

/** Rejects options of the wrong type, and unknown options, which are usually misspelled. */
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

/**
 * Rejects a property that is present but undefined, where omitting it selects all keys or drops a condition. Such a value
 * usually comes from a lookup that found nothing, as in `ifRevision: pair?.modRevision`.
 */
export function checkNotUndefined(object: object, name: string, advice: string): void {
  // `Object` leaves an argument of the wrong type to the check that can name it.
  if (name in Object(object) && Reflect.get(object, name) === undefined)
    throw invalid(`'${name}' is undefined; ${advice}`);
}

function invalid(message: string): QuorateError {
  return new QuorateError('invalid_request', message);
}

/**
 * Whether the value holds bytes. Typed arrays with wider elements are excluded, because each element would be truncated
 * to its lowest byte.
 */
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
