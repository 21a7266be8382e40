import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FrameReader } from './batch-frames.ts';

test('results are decoded wherever the stream is split, each as soon as it is complete', () => {
  const entry = (call: number, bytes: number) => ({ call, status: 200, headers: [], body_bytes: bytes });
  const first = `${JSON.stringify([entry(2, 3), entry(0, 0)])}\nü\n`;
  const stream = Buffer.from(`${first}${JSON.stringify([entry(1, 2)])}\n[]`);
  for (let size = 1; size <= stream.length; size++) {
    const seen: [number, string][] = [];
    const reader = new FrameReader(({ call }, body) => seen.push([call, Buffer.from(body).toString()]));
    for (let at = 0; at < stream.length; at += size) {
      reader.push(stream.subarray(at, at + size));
      if (at + size >= Buffer.byteLength(first)) assert.ok(seen.length >= 2);
    }
    assert.deepEqual(seen, [
      [2, 'ü\n'],
      [0, ''],
      [1, '[]'],
    ]);
  }
});
