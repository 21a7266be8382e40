/** Reads DER, the binary encoding of certificates and revocation lists. Every function can throw MalformedDer. */

export type Element = { readonly tag: number; readonly content: Buffer };

export const Tag = {
  Boolean: 0x01,
  Integer: 0x02,
  BitString: 0x03,
  OctetString: 0x04,
  Null: 0x05,
  ObjectId: 0x06,
  Sequence: 0x30,
} as const;

export const CONSTRUCTED = 0x20;

export class MalformedDer extends Error {}

export function contentOf(element: Element | undefined, tag: number): Buffer {
  if (element?.tag !== tag) throw new MalformedDer();
  return element.content;
}

export function fieldsOf(sequence: Element | undefined): Element[] {
  return elementsOf(contentOf(sequence, Tag.Sequence));
}

/** Splits DER into its top-level elements. */
export function elementsOf(der: Buffer): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < der.length;) {
    const first = der[at + 1] ?? 0;
    const lengthBytes = first > 0x80 ? first - 0x80 : 0;
    const start = at + 2 + lengthBytes;
    if (first === 0x80 || lengthBytes > 4 || start > der.length) throw new MalformedDer();
    const end = start + (lengthBytes === 0 ? first : der.readUIntBE(at + 2, lengthBytes));
    if (end > der.length) throw new MalformedDer();
    elements.push({ tag: der[at]!, content: der.subarray(start, end) });
    at = end;
  }
  return elements;
}

/** The content that Go accepts for each type, as Latin-1. OpenSSL tolerates more. */
const CONTENT: Readonly<Record<number, RegExp>> = {
  [Tag.Boolean]: /^[\0\xff]$/,
  [Tag.Integer]: /^(?!\0[\0-\x7f]|\xff[\x80-\xff])./s,
  [Tag.ObjectId]: /^(?:(?!\x80)[\x80-\xff]*[\0-\x7f])+$/,
  18: /^[\d ]*$/, // NumericString
  19: /^[a-z\d &-/:=?]*$/i, // PrintableString
  22: /^\p{ASCII}*$/u, // IA5String
  23: /^\d{12}Z$/, // UTCTime
  24: /^\d{14}Z$/, // GeneralizedTime
  30: /^(?:(?!\xff[\xfe\xff]|\xfd[\xd0-\xef])..)*$/s, // BMPString
};

/** Checks that each element down to the given depth has valid content, and the shortest encoding of its length. */
export function assertStrict(der: Buffer, depth: number): void {
  let shortestBytes = 0;
  for (const { tag, content } of elementsOf(der)) {
    shortestBytes += 2 + (content.length < 0x80 ? 0 : 4 - (Math.clz32(content.length) >> 3)) + content.length;
    if (CONTENT[tag]?.test(content.toString('latin1')) === false) throw new MalformedDer();
    if ((tag & CONSTRUCTED) !== 0 && depth > 1) assertStrict(content, depth - 1);
  }
  if (shortestBytes !== der.length) throw new MalformedDer();
}
