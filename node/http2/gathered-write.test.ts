import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import fc from '../../test/fast-check.ts';
import { writeGathered } from './gathered-write.ts';

type Write = { readonly bytes: Buffer; readonly complete: () => void };

/** Writes to a socket that keeps the bytes until the test completes the write. */
function write(pieces: readonly Buffer[]): Write {
  const writes: Write[] = [];
  writeGathered(new Writable({ write: (bytes: Buffer, _, complete) => void writes.push({ bytes, complete }) }), pieces);
  assert.equal(writes.length, 1);
  return writes[0]!;
}

test('the bytes of a write stay intact until it completes, whatever other sockets write', async () => {
  const sizes = fc.array(fc.nat(40_000), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(fc.array(fc.oneof(sizes, fc.nat(3)), { maxLength: 30 }), (steps) => {
      const blocked: (Write & { readonly expected: Buffer })[] = [];
      for (const [n, step] of steps.entries()) {
        if (typeof step === 'number') {
          blocked.splice(step, 1)[0]?.complete();
        } else {
          const pieces = step.map((size, at) => Buffer.alloc(size, 4 * n + at));
          blocked.push({ ...write(pieces), expected: Buffer.concat(pieces) });
        }
        assert.ok(blocked.every(({ bytes, expected }) => bytes.equals(expected)));
      }
    }),
  );
});

test('a write holds less than twice its size, also after a larger one', () => {
  for (const size of [300_000, 262_144, 70_000, 20_000]) {
    const { bytes, complete } = write([Buffer.alloc(size)]);
    assert.ok(bytes.buffer.byteLength < 2 * size);
    complete();
  }
});

test('buffers are reused, but at most 2 MiB of them are kept', () => {
  const writeBurst = (): ArrayBufferLike[] => {
    const writes = Array.from({ length: 20 }, () => write([Buffer.alloc(256 << 10)]));
    for (const { complete } of writes) complete();
    return writes.map(({ bytes }) => bytes.buffer);
  };
  const first = writeBurst();
  assert.equal(writeBurst().filter((buffer) => first.includes(buffer)).length, 8);
});

test('a buffer is free as soon as the kernel has taken its bytes, and is freed only once', async () => {
  const pieces = [Buffer.alloc(100_000)];
  const used = new Set<ArrayBufferLike>();
  const socket = new Writable({
    write(bytes: Buffer, _, complete): void {
      used.add(bytes.buffer);
      complete();
    },
  });
  for (let n = 0; n < 3; n += 1) writeGathered(socket, pieces);
  assert.equal(used.size, 1);
  await setImmediate();
  assert.notEqual(write(pieces).bytes.buffer, write(pieces).bytes.buffer);
});
