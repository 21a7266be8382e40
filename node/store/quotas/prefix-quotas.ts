/**
 * Per-prefix quotas. They are few and rarely change, so they are stored in one RocksDB value that each change rewrites.
 * Prefixes cannot be nested, so a key has at most one quota and a rejection is unambiguous.
 */
import { isUtf8 } from 'node:buffer';
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import { readLimit, writeLimit } from '../codec/quota-codec.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { failed } from '../errors.ts';
import { metaKey } from '../layout/row-keys.ts';
import type { Failed, PrefixLimit } from '../types.ts';

/** Limited because each quota adds several metric series on every member. */
const MAX_LIMITS = 1000;
export const MAX_PREFIX_BYTES = 1024;

const ROW = metaKey('limits');
const NONE: readonly PrefixLimit[] = [];

/** Returns the quotas sorted by prefix. */
export async function readLimits(reader: EngineReader): Promise<readonly PrefixLimit[]> {
  const row = await reader.get(ROW);
  if (row === null) return NONE;
  const fields = new ByteReader(row);
  const limits: PrefixLimit[] = [];
  for (let left = fields.varint(); left > 0; left -= 1) limits.push(readLimit(fields));
  fields.end();
  return limits;
}

export function putLimits(limits: readonly PrefixLimit[]): EngineOperation {
  if (limits.length === 0) return { kind: 'Delete', key: ROW };
  const writer = new ByteWriter(64 * limits.length);
  writer.varint(limits.length);
  for (const limit of limits) writeLimit(writer, limit);
  return { kind: 'Put', key: ROW, value: writer.finish() };
}

/** Adds a quota, replacing any existing quota of the same prefix. */
export function withLimit(limits: readonly PrefixLimit[], limit: PrefixLimit): readonly PrefixLimit[] | Failed {
  const { prefix } = limit;
  const others = limits.filter((one) => !one.prefix.equals(prefix));
  if (isWithoutLimit(limit)) return others;
  const near = others.find((one) => startsWith(one.prefix, prefix) || startsWith(prefix, one.prefix));
  if (near !== undefined) {
    const [one, other] = [prefix, near.prefix].map(textOfPrefix);
    return failed(
      'invalid_request',
      `'${one}' and '${other}' overlap, and a key can have only one quota: remove the existing quota first`,
    );
  }
  if (others.length >= MAX_LIMITS)
    return failed('invalid_request', `the cluster already has the maximum of ${MAX_LIMITS} quotas`);
  return [...others, limit].sort((a, b) => a.prefix.compare(b.prefix));
}

/** Formats a prefix for display: as text if it is valid UTF-8, otherwise in base64. */
export function textOfPrefix(prefix: Buffer): string {
  return isUtf8(prefix) ? prefix.toString() : `base64:${prefix.toString('base64')}`;
}

function isWithoutLimit({ keys, bytes, writesPerSecond }: PrefixLimit): boolean {
  return keys === null && bytes === null && writesPerSecond === null;
}

function startsWith(bytes: Buffer, prefix: Buffer): boolean {
  return bytes.subarray(0, prefix.length).equals(prefix);
}
