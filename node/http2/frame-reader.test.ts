import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../test/fast-check.ts';
import { ConnectionError } from './errors.ts';
import { FrameReader, Preface } from './frame-reader.ts';
import { ErrorCode, PREFACE } from './protocol.ts';

type Plain = { type: number; flags: number; streamId: number; payload: string };

function bytesOf({ type, flags, streamId, payload }: Plain): Buffer {
  const body = Buffer.from(payload, 'latin1');
  const head = Buffer.alloc(9);
  head.writeUIntBE(body.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  head.writeUInt32BE(streamId, 5);
  return Buffer.concat([head, body]);
}

function read(chunks: readonly Buffer[]): Plain[] {
  const reader = new FrameReader();
  const frames: Plain[] = [];
  for (const chunk of chunks) {
    reader.push(chunk);
    for (let frame = reader.next(); frame !== null; frame = reader.next()) {
      const { type, flags, streamId, bytes, start, end } = frame;
      frames.push({ type, flags, streamId, payload: bytes.toString('latin1', start, end) });
    }
  }
  return frames;
}

const three: Plain[] = [
  { type: 0, flags: 1, streamId: 0x7fffffff, payload: 'hello' },
  { type: 4, flags: 0, streamId: 0, payload: '' },
  { type: 255, flags: 255, streamId: 3, payload: '\xff'.repeat(300) },
];

test('frames can be split at any byte', () => {
  const bytes = Buffer.concat(three.map(bytesOf));
  for (let at = 0; at <= bytes.length; at += 1) {
    assert.deepEqual(read([bytes.subarray(0, at), bytes.subarray(at)]), three);
  }
});

test('frames can arrive in chunks of any size', async () => {
  const bytes = Buffer.concat(three.map(bytesOf));
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 12 }), { minLength: 1 }), (sizes) => {
      const chunks: Buffer[] = [];
      for (let at = 0, n = 0; at < bytes.length; n += 1) {
        const size = sizes[n % sizes.length]!;
        chunks.push(bytes.subarray(at, at + size));
        at += size;
      }
      assert.deepEqual(read(chunks), three);
    }),
  );
});

test('the reserved bit is ignored', () => {
  assert.equal(read([Buffer.from([0, 0, 0, 4, 0, 0x80, 0, 0, 1])])[0]?.streamId, 1);
});

test('a frame above 16 KiB is rejected as soon as its header arrives', () => {
  const whole = { type: 0, flags: 0, streamId: 1, payload: 'x'.repeat(16_384) };
  assert.deepEqual(read([bytesOf(whole)]), [whole]);
  assert.throws(() => read([Buffer.from([0, 0x40, 1, 0, 0, 0, 0, 0, 1])]), ConnectionError);
});

test('the preface is stripped regardless of chunk boundaries', () => {
  const bytes = Buffer.concat([PREFACE, Buffer.from('rest')]);
  for (let first = 0; first <= bytes.length; first += 1) {
    for (let second = first; second <= bytes.length; second += 1) {
      const preface = new Preface();
      const rest = [bytes.subarray(0, first), bytes.subarray(first, second), bytes.subarray(second)].map((chunk) =>
        preface.strip(chunk).toString(),
      );
      assert.deepEqual([rest.join(''), preface.isComplete], ['rest', true]);
    }
  }
});

test('an invalid preface is rejected at the first differing byte', () => {
  const preface = new Preface();
  preface.strip(PREFACE.subarray(0, 3));
  assert.equal(preface.isComplete, false);
  assert.throws(() => preface.strip(Buffer.from('x')), { code: ErrorCode.ProtocolError });
});
