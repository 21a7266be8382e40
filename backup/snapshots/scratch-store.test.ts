import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadSnapshot } from './scratch-store.ts';
import { backedUpStore } from './testing/backed-up-store.ts';

test('closes the source stream when the disk is full', async (t) => {
  const { subject } = await backedUpStore(t);
  let isOpen = true;
  const rows = [{ key: Buffer.from('a'), value: Buffer.from('b') }];
  const connection = async function* () {
    try {
      yield { bytes: Buffer.alloc(1), content: { kind: 'Rows', rows, isLast: false } } as const;
    } finally {
      isOpen = false;
    }
  };
  t.mock.method(subject.engine, 'write', () => Promise.reject(new Error('No space left on device')));
  await assert.rejects(loadSnapshot(connection(), subject.engine), /No space left/);
  assert.equal(isOpen, false);
});
