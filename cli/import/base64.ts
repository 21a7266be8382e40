/** Distinguishes base64 from text. A filter such as jq can remove the framing that says which of them a file has. */
import type { JsonFields } from './records.ts';

export type Appearance = 'Text' | 'EmptyValue' | 'Base64Value' | 'EtcdEntry';

/** Returns null unless an encoder could have written the text. A lenient decoder would turn any word into bytes. */
export function decodeBase64(text: string): Buffer | null {
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') === text) return bytes;
  const urlSafe = text
    .replace(/={1,2}$/, '')
    .replaceAll('+', '-')
    .replaceAll('/', '_');
  return bytes.toString('base64url') === urlSafe ? bytes : null;
}

/** Judges a line whose `key` and `value` are nominally text. */
export function classifyAppearance(fields: JsonFields): Appearance {
  const { key, value = '' } = fields;
  if (typeof key !== 'string' || typeof value !== 'string' || !isBase64(value)) return 'Text';
  if ('value_base64' in fields) return 'Text';
  // quorate get --json and etcdctl print the same fields, so only the content can tell them apart.
  if ('mod_revision' in fields && isBase64(key)) {
    if (encodesText(key)) return 'EtcdEntry';
    if (value !== '') return 'Base64Value';
  }
  if (value === '') return 'EmptyValue';
  return encodesText(value) ? 'Base64Value' : 'Text';
}

/** What a nonempty value is, if it may or may not be encoded. Words such as `true` are also valid base64. */
export type ValueEncoding = 'Base64' | 'Text' | 'Either';

export function classifyValue(value: string): ValueEncoding {
  if (encodesText(value)) return 'Base64';
  return decodeBase64(value) === null ? 'Text' : 'Either';
}

function isBase64(text: string): boolean {
  return Buffer.from(text, 'base64').toString('base64') === text;
}

function encodesText(text: string): boolean {
  return isBase64(text) && !/[^\P{C}\s]|\ufffd/u.test(Buffer.from(text, 'base64').toString());
}
