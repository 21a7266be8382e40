/** The reads of a standby and a source that each hold a fixed set of keys. */
import { KeysDigest } from '../../node/store/history/index.ts';
import type { KeyValue } from '../../node/store/types.ts';
import type { RangeRequest } from '../clusters/source.ts';

export function itemOf(key: string, modRevision: number, change: Partial<KeyValue> = {}): KeyValue {
  const fields = { value: Buffer.from('x'), createRevision: 2, version: 1, lease: 0n };
  return { key: Buffer.from(key), modRevision, ...fields, ...change };
}

/** @param items in key order */
export function standbyWith(items: readonly KeyValue[]) {
  const asRead = ({ key, value, lease, ...revisions }: KeyValue) => ({
    ...revisions,
    keyBytes: key,
    valueBytes: value,
    lease: lease === 0n ? null : lease.toString(16),
  });
  const digest = new KeysDigest();
  for (const item of items) digest.add(item, item.value);
  return {
    async *pages() {
      yield { items: items.map(asRead), more: false };
    },
    get: async (key: Buffer) => items.map(asRead).find(({ keyBytes }) => keyBytes.equals(key)) ?? null,
    keysHash: async () => digest.sum,
  };
}

/** @param items in key order */
export function sourceWith(items: readonly KeyValue[]) {
  return {
    range: async ({ from, to }: RangeRequest) => ({
      items: items.filter(({ key }) => key.compare(from) >= 0 && (to === null || key.compare(to) < 0)),
      hasMore: false,
    }),
  };
}
