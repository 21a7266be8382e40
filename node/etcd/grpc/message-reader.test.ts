import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { MessageReader } from './message-reader.ts';
import { Code } from './status.ts';

function meterOf(held: number[]) {
  return { advance() {}, resize: (bytes: number) => void (held.at(-1) === bytes || held.push(bytes)) };
}

function framed(message: Uint8Array): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

test('messages are reassembled in order from any chunking', async () => {
  const messages = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 6 });
  await fc.assert(
    fc.property(messages, fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1 }), (sent, cuts) => {
      const bytes = Buffer.concat(sent.map(framed));
      const held: number[] = [];
      const reader = new MessageReader(40, 'identity', meterOf(held));
      const received: Buffer[] = [];
      for (let at = 0, n = 0; at < bytes.length; n += 1) {
        const end = at + cuts[n % cuts.length]!;
        reader.push(bytes.subarray(at, end));
        for (let message = reader.next(); message !== null; message = reader.next()) received.push(message);
        at = end;
      }
      assert.deepEqual(
        received.map((message) => [...message]),
        sent.map((message) => [...message]),
      );
      reader.charge();
      assert.deepEqual(held, [0]);
    }),
  );
});

test('an oversized message is rejected by its prefix alone', () => {
  const reader = new MessageReader(100, 'identity');
  reader.push(Buffer.from([0, 0, 0, 0, 101]));
  assert.throws(() => reader.next(), {
    code: Code.ResourceExhausted,
    message: 'grpc: received message larger than max (101 vs. 100)',
  });
});

test('a large message gets a buffer of its exact size once an eighth of it has arrived', () => {
  const bytes = framed(Buffer.alloc(1_500_000, 7));
  const CHUNK_BYTES = 16_384;
  const held: number[] = [];
  const reader = new MessageReader(bytes.length, 'identity', meterOf(held));
  let message: Buffer | null = null;
  for (let at = 0; message === null; at += CHUNK_BYTES) {
    reader.push(bytes.subarray(at, at + CHUNK_BYTES));
    message = reader.next();
    reader.charge();
  }
  assert.ok(message.equals(bytes.subarray(5)));
  assert.deepEqual(held, [16_384, 32_768, 65_536, 131_072, 262_144, bytes.length, 0]);
});

test('a compressed message is rejected if the call has no encoding', () => {
  const reader = new MessageReader(100, 'identity');
  reader.push(Buffer.from([1, 0, 0, 0, 1, 7]));
  assert.throws(() => reader.next(), { code: Code.Internal });
});

test('partial messages count toward the shared budget until they are released', () => {
  const held: number[] = [];
  const first = new MessageReader(100, 'identity', meterOf(held));
  first.push(Buffer.concat([framed(Buffer.from('whole')), framed(Buffer.alloc(50)).subarray(0, 6)]));
  assert.equal(first.next()?.toString(), 'whole');
  assert.equal(first.next(), null);
  first.charge();
  first.release();
  assert.deepEqual(held, [6, 0]);
});

test('a partial message does not retain the chunks that it arrived in', () => {
  const reader = new MessageReader(100, 'identity');
  const message = framed(Buffer.alloc(50, 'x'));
  const held = new Set<ArrayBufferLike>();
  for (let n = 0; n < message.length; n += 1) {
    // A one-byte frame in a chunk that is otherwise filled with frames of other streams.
    const chunk = Buffer.allocUnsafeSlow(64 * 1024);
    chunk[7] = message[n]!;
    reader.push(chunk.subarray(7, 8));
    const whole = reader.next();
    reader.charge();
    if (whole !== null) held.add(whole.buffer);
  }
  assert.ok([...held].every(({ byteLength }) => byteLength <= 2 * message.length));
  assert.equal(held.size, 1);
});
