/** Stores the prefix quotas. They are few and rarely change, so each change rewrites one RocksDB value. */
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { readQuota, writeQuota } from '../../codec/quota-codec.ts';
import type { PrefixQuota } from '../../commands/types.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { metaKey } from './row-keys.ts';

const ROW = metaKey('limits');
const NONE: readonly PrefixQuota[] = [];

/** Returns the quotas sorted by prefix. */
export async function readQuotas(reader: EngineReader): Promise<readonly PrefixQuota[]> {
  const row = await reader.get(ROW);
  if (row === null) return NONE;
  const fields = new ByteReader(row);
  const limits: PrefixQuota[] = [];
  for (let left = fields.varint(); left > 0; left -= 1) limits.push(readQuota(fields));
  fields.end();
  return limits;
}

export function putQuotas(limits: readonly PrefixQuota[]): EngineOperation {
  if (limits.length === 0) return { kind: 'Delete', key: ROW };
  const writer = new ByteWriter(64 * limits.length);
  writer.varint(limits.length);
  for (const limit of limits) writeQuota(writer, limit);
  return { kind: 'Put', key: ROW, value: writer.finish() };
}
