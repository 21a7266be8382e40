/** Writes DER element by element, because certificate libraries refuse to write malformed certificates. */

/** Strings are Latin-1, so that each character is one byte. */
export function der(tag: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part, 'latin1') : part)));
  const { length } = content;
  const header = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...header), content]);
}

export const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');
export const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts);
export const integer = (value: number): Buffer => der(0x02, Buffer.of(value));
export const TRUE: Buffer = hex('0101ff');
export const NULL: Buffer = hex('0500');

export function objectId(dotted: string): Buffer {
  const [first, second, ...rest] = dotted.split('.').map(BigInt);
  const digits = (arc: bigint, flag: number): number[] => [
    ...(arc < 128n ? [] : digits(arc >> 7n, 0x80)),
    Number(arc & 127n) | flag,
  ];
  return der(0x06, Buffer.from([first! * 40n + second!, ...rest].flatMap((arc) => digits(arc, 0))));
}

/** A distinguished name that has only a common name. */
export const nameOf = (value: Buffer): Buffer => sequence(der(0x31, sequence(objectId('2.5.4.3'), value)));

/** The digits of a GeneralizedTime. OpenSSL's clock cannot be set from Node, so times are relative to the real one. */
export const digitsInDays = (days: number): string =>
  new Date(Date.now() + days * 86_400_000).toISOString().replace(/\D/g, '').slice(0, 14);

export const inDays = (days: number): Buffer => der(0x17, `${digitsInDays(days).slice(2)}Z`);

export const extension = (id: string, value: Buffer, critical: Buffer = hex('')): Buffer =>
  sequence(objectId(id), critical, der(0x04, value));
