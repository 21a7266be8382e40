import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyValue } from '../../node/store/types.ts';
import { SourceCompacted } from '../errors/error.ts';
import { itemOf, sourceWith, standbyWith } from '../testing/fake-keys.ts';
import { fakeSession } from '../testing/fake-session.ts';
import { compareAt, compareLatest } from './compare.ts';

async function compare(own: readonly KeyValue[], theirs: readonly KeyValue[], ttlSeconds: number | null = 60) {
  const connection = { ...sourceWith(theirs), ttlSecondsOf: async () => ttlSeconds };
  return compareAt(await fakeSession({ standby: standbyWith(own), connection }), 7);
}

const a = itemOf('a', 5);

test('a comparison names the first difference', async () => {
  await compare([a], [a]);
  await assert.rejects(compare([a], []), /key "a" exists only on the standby at revision 7/);
  await assert.rejects(compare([], [a]), /key "a" exists only on the source/);
  await assert.rejects(compare([a], [itemOf('a', 6)]), /key "a" differs/);
  await assert.rejects(compare([a], [{ ...a, value: Buffer.from('y') }]), /the values or leases of the keys differ/);
});

test('a key may lack its lease only if that is negative or has ended', async () => {
  await compare([a], [{ ...a, lease: -1n }]);
  await compare([a], [{ ...a, lease: 1n }], null);
  await compare([{ ...a, lease: 1n }], [{ ...a, lease: 1n }], null);
  await assert.rejects(compare([a], [{ ...a, lease: 1n }]), /values or leases/);
});

test('a comparison that a compaction interrupts is tried three times, each at the latest revision', async () => {
  const compareFrom = async (oldestRevision: number) => {
    const range = async ({ revision }: { revision: number }) => {
      if (revision < oldestRevision) throw new SourceCompacted(7);
      return { items: [], hasMore: false };
    };
    let latest = 7;
    return compareLatest(await fakeSession({ standby: standbyWith([]), connection: { range } }), async () => ++latest);
  };
  assert.equal(await compareFrom(10), 10);
  await assert.rejects(compareFrom(11), /compacts its history faster/);
});
