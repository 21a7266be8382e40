/** Formats a member's actual response and the model's expected response as text. */
import type { KeyValue, Range, RangeResult } from '../../../node/store/types.ts';
import { latin, type ModelItem, type ModelStore } from './model-store.ts';

export function describeRange({ items, count, more }: RangeResult): string {
  return describePage(items.map(describeKeyValue), count, more);
}

/** The expected response to `range` at a revision. */
export function expectedRange(model: ModelStore, range: Range, revision: number): string {
  const keys = model.keysAt(range, revision);
  if (range.countOnly) return describePage([], keys.length, false);
  if (range.sort?.descending === true) keys.reverse();
  const page = range.limit === null ? keys : keys.slice(0, range.limit);
  const items = page.map((key) => {
    const item = model.at(key, revision)!;
    return describeItem(key, range.keysOnly ? { ...item, value: '' } : item);
  });
  return describePage(items, keys.length, page.length < keys.length);
}

export function describeKeyValue(item: KeyValue): string {
  const { createRevision, modRevision, version, lease } = item;
  return describeItem(latin(item.key), { value: latin(item.value), createRevision, modRevision, version, lease });
}

export function describeItem(key: string, item: ModelItem): string {
  return `${key}=${item.value}@${item.createRevision}/${item.modRevision}/${item.version}/${item.lease}`;
}

function describePage(items: readonly string[], count: number, more: boolean): string {
  return `[${items}], ${count} in all${more ? ', more' : ''}`;
}
