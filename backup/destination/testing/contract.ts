/** Contract tests that every destination must pass. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Destination, ObjectExists, ObjectMissing } from '../types.ts';

/** @param open a function that opens an empty destination */
export function testContract(open: () => Promise<Destination>): void {
  test('objects of any size are read back unchanged', async () => {
    const destination = await open();
    const large = Array.from({ length: 20 }, (_, at) => Buffer.alloc(1_000_000, at));
    await destination.create('c1/large', pieces(...large));
    await destination.create('c1/empty', pieces());
    assert.ok((await contentOf(destination, 'c1/large')).equals(Buffer.concat(large)));
    assert.equal((await contentOf(destination, 'c1/empty')).length, 0);
  });

  test('a listing returns the direct children of a directory', async () => {
    const destination = await open();
    assert.deepEqual(await destination.list(''), []);
    for (const name of ['c1/b', 'c1/a', 'c1/deep/er/x', 'c10/a']) await destination.create(name, pieces());
    assert.deepEqual(await destination.list(''), ['c1/', 'c10/']);
    assert.deepEqual(await destination.list('c1'), ['a', 'b', 'deep/']);
    assert.deepEqual(await destination.list('c'), []);
  });

  test('an existing object is never overwritten', async () => {
    const destination = await open();
    await destination.create('a', pieces(Buffer.from('first')));
    await assert.rejects(destination.create('a', pieces(Buffer.from('second'))), ObjectExists);
    await assert.rejects(destination.create('a', pieces(Buffer.alloc(20_000_000))), ObjectExists);
    assert.equal((await contentOf(destination, 'a')).toString(), 'first');
    assert.deepEqual(await destination.list(''), ['a']);
  });

  test('a failed upload leaves no object', async () => {
    const destination = await open();
    for (const size of [10, 20_000_000]) {
      const broken = async function* (): AsyncIterable<Uint8Array> {
        yield Buffer.alloc(size);
        throw new Error('the connection is lost');
      };
      await assert.rejects(destination.create('a', broken()), /the connection is lost/);
      await assert.rejects(contentOf(destination, 'a'), ObjectMissing);
      assert.deepEqual(await destination.list(''), []);
    }
  });

  test('removing an object is idempotent', async () => {
    const destination = await open();
    await destination.create('folder/a', pieces(Buffer.from('a')));
    await destination.remove('folder/a');
    await destination.remove('folder/a');
    assert.deepEqual(await destination.list('folder'), []);
    await assert.rejects(contentOf(destination, 'folder/a'), ObjectMissing);
  });
}

export async function* pieces(...all: Uint8Array[]): AsyncIterable<Uint8Array> {
  yield* all;
}

export async function contentOf(destination: Destination, name: string): Promise<Buffer> {
  const read: Uint8Array[] = [];
  for await (const piece of destination.read(name)) read.push(piece);
  return Buffer.concat(read);
}
