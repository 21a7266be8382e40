import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import type { EntryKind, Message } from '../../raft/types.ts';
import { PayloadSlab } from '../streams/payload-slab.ts';
import type { PeerFrame } from '../types.ts';
import { FrameReader } from './frame-reader.ts';
import { FRAME_HEADER_BYTES, FrameWriter } from './frame-writer.ts';
import { readFrame, writeFrame } from './frames.ts';
import type { Arrival } from './messages.ts';
import { ProtocolError } from './protocol-error.ts';

const FROM = 3;
const TO = 5;
const MAX_FRAME_BYTES = 1024 * 1024;
const slab = new PayloadSlab();
const arrival: Arrival = { from: FROM, to: TO, keep: (view) => slab.keep(view) };

test('every frame round-trips, regardless of chunk sizes', async () => {
  await fc.assert(
    fc.property(
      fc.array(frames(), { maxLength: 8 }),
      fc.iterator(fc.integer({ min: 1, max: 5000 }), { minLength: Infinity }),
      (sent, sizes) => {
        assert.deepEqual(parts(decode(pieces(encode(sent), () => sizes.next().value!))), parts(sent));
      },
    ),
  );
});

test('frames that arrive two bytes at a time are reassembled', async () => {
  await fc.assert(
    fc.property(fc.array(frames(), { maxLength: 4 }), (sent) => {
      assert.deepEqual(parts(decode(pieces(encode(sent), () => 2))), parts(sent));
    }),
    { numRuns: 30 },
  );
});

test('a stream truncated at any byte yields only complete frames', async () => {
  await fc.assert(
    fc.property(
      fc.array(frames(), { minLength: 1, maxLength: 4 }),
      fc.double({ min: 0, max: 1, noNaN: true }),
      (sent, part) => {
        const bytes = encode(sent);
        const got = parts(decode([bytes.subarray(0, Math.floor(bytes.length * part))]));
        assert.deepEqual(got, parts(sent).slice(0, got.length));
      },
    ),
  );
});

test('a flipped bit anywhere in a frame is detected', async () => {
  await fc.assert(
    fc.property(frames(), fc.nat(), (sent, where) => {
      const bytes = encode([sent]);
      const bit = where % (bytes.length * 8);
      bytes[bit >> 3]! ^= 1 << (bit & 7);
      let got: PeerFrame[] = [];
      try {
        got = decode([bytes]);
      } catch (error) {
        assert.ok(error instanceof ProtocolError, String(error));
      }
      assert.deepEqual(got, []); // an increased length only makes the reader wait
    }),
  );
});

test('garbage input throws only ProtocolError', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (garbage) => {
      onlyProtocolErrors(() => decode([Buffer.from(garbage)]));
    }),
  );
});

test('a garbage body with a valid checksum throws only ProtocolError', async () => {
  const types = fc.constantFrom(0, 1, 4, 16, 17, 18, 19, 20, 32, 255);
  await fc.assert(
    fc.property(types, fc.uint8Array({ maxLength: 60 }), (type, garbage) => {
      onlyProtocolErrors(() => readFrame(Buffer.from([type, ...garbage]), arrival));
    }),
    { numRuns: 2000 },
  );
});

test('a truncated body is never decoded as a different frame', async () => {
  await fc.assert(
    fc.property(frames(), (sent) => {
      const body = encode([sent]).subarray(FRAME_HEADER_BYTES);
      for (let length = 1; length < Math.min(body.length, 300); length++) {
        onlyProtocolErrors(() => {
          const got = parts([readFrame(body.subarray(0, length), arrival)]);
          // A truncated body is valid only if it ends between two messages.
          assert.equal(sent.kind, 'Raft');
          assert.deepEqual(got, parts([sent]).slice(0, got.length));
        });
      }
    }),
    { numRuns: 50 },
  );
});

test('a frame’s length is checked before memory is allocated for it', () => {
  const header = Buffer.alloc(8);
  header.writeUInt32LE(MAX_FRAME_BYTES + 1);
  assert.throws(() => decode([header]), /a frame of 1048577 bytes was announced, but the size must be 1 to 1048576/);
});

test('an oversized frame is dropped without affecting the frames before and after it', () => {
  const writer = new FrameWriter(100_000);
  const small: PeerFrame = { kind: 'Call', id: 1, method: 'a', body: 'b' };
  const large = (sizeBytes: number): PeerFrame => ({
    kind: 'ForwardedProposals',
    term: 1,
    proposals: [{ sequence: 1, data: Buffer.alloc(sizeBytes) }],
  });
  assert.equal(writeFrame(writer, small), 0);
  assert.equal(writeFrame(writer, large(100_000)), 1);
  assert.equal(writeFrame(writer, large(99_990)), 0);
  assert.equal(writeFrame(writer, { kind: 'Call', id: 1, method: 'a', body: 'x'.repeat(200_000) }), 1);
  assert.equal(writeFrame(writer, small), 0);
  assert.deepEqual(
    decode([Buffer.concat(writer.take())]).map(({ kind }) => kind),
    ['Call', 'ForwardedProposals', 'Call'],
  );
});

test('messages that do not fit in one frame are split across frames, in order', () => {
  const writer = new FrameWriter(200_000);
  const append = (index: number, sizeBytes: number): Message => ({
    kind: 'AppendRequest',
    from: FROM,
    to: TO,
    term: 1,
    previousIndex: index,
    previousTerm: 1,
    entries: [{ term: 1, index: index + 1, kind: 0, data: Buffer.alloc(sizeBytes) }],
    commit: 0,
  });
  const sizes = [100, 90_000, 90_000, 90_000, 300_000, 100, 100];
  assert.equal(writeFrame(writer, { kind: 'Raft', messages: sizes.map((size, index) => append(index, size)) }), 1);
  const got = parts(decode([Buffer.concat(writer.take())]));
  const indexes = got.map((part) => (part.kind === 'AppendRequest' ? part.previousIndex : null));
  assert.deepEqual(indexes, [0, 1, 2, 3, 5, 6]);
});

test('a large payload is sent without copying', () => {
  const writer = new FrameWriter(MAX_FRAME_BYTES);
  const data = Buffer.alloc(100_000, 7);
  writeFrame(writer, { kind: 'ForwardedProposals', term: 1, proposals: [{ sequence: 1, data }] });
  assert.ok(writer.take().includes(data));
});

test('take returns complete frames, in order and within the requested size', async () => {
  await fc.assert(
    fc.property(fc.array(frames(), { maxLength: 12 }), fc.integer({ min: 1, max: 60_000 }), (sent, maxBytes) => {
      const writer = new FrameWriter(MAX_FRAME_BYTES);
      for (const frame of sent) writeFrame(writer, frame);
      const taken: Buffer[] = [];
      while (writer.pendingBytes > 0) taken.push(Buffer.concat(writer.take(maxBytes)));
      for (const portion of taken) assert.ok(portion.length <= maxBytes || decode([portion]).length === 1);
      assert.ok(Buffer.concat(taken).equals(encode(sent)));
    }),
  );
});

test('bytes that the socket still holds are not overwritten by later frames', () => {
  const writer = new FrameWriter(MAX_FRAME_BYTES);
  const taken: Uint8Array[][] = [];
  const sent: PeerFrame[] = [];
  for (let id = 0; id < 500; id++) {
    const frame: PeerFrame = { kind: 'Call', id, method: 'm', body: 'x'.repeat(id) };
    sent.push(frame);
    writeFrame(writer, frame);
    if (id % 3 === 0) taken.push(writer.take());
  }
  taken.push(writer.take());
  assert.deepEqual(decode([Buffer.concat(taken.flat())]), sent);
});

test('received entry data does not pin the socket’s buffer', () => {
  const bytes = encode([
    { kind: 'ForwardedProposals', term: 1, proposals: [{ sequence: 1, data: Buffer.from('abc') }] },
  ]);
  const [frame] = decode([bytes]);
  assert.ok(frame?.kind === 'ForwardedProposals');
  assert.notEqual(frame.proposals[0]!.data.buffer, bytes.buffer);
});

test('the writer rejects a value that is not a nonnegative integer', () => {
  const writer = new FrameWriter(MAX_FRAME_BYTES);
  for (const id of [-1, 0.5, 2 ** 53, Number.NaN]) {
    assert.throws(() => writeFrame(writer, { kind: 'CallReply', id, body: null }), RangeError);
  }
});

/** Vote messages as encoded by the first version, which can read no other encoding. */
const FIRST_FORMAT_BYTES = '0c0000001bf3865a10030701ac02060004070001';

test('vote messages to a member of the first version use that version’s encoding', () => {
  const common = { from: FROM, to: TO, term: 7 };
  const ask = {
    kind: 'VoteRequest',
    ...common,
    isPreVote: true,
    lastIndex: 300,
    lastTerm: 6,
    isTransfer: false,
  } as const;
  const response = { kind: 'VoteResponse', ...common, isPreVote: false, granted: true } as const;
  const committed = { index: 299, term: 6 };
  const reported: PeerFrame = {
    kind: 'Raft',
    messages: [
      { ...ask, committed },
      { ...response, committed },
    ],
  };
  const unreported: PeerFrame = {
    kind: 'Raft',
    messages: [
      { ...ask, committed: null },
      { ...response, committed: null },
    ],
  };
  assert.deepEqual(decode([Buffer.from(FIRST_FORMAT_BYTES, 'hex')]), [unreported]);
  assert.deepEqual(decode([encode([reported])]), [reported]);
});

function encode(sent: readonly PeerFrame[]): Buffer {
  const writer = new FrameWriter(MAX_FRAME_BYTES);
  for (const frame of sent) assert.equal(writeFrame(writer, frame), 0);
  return Buffer.concat(writer.take());
}

function decode(chunks: readonly Buffer[]): PeerFrame[] {
  const reader = new FrameReader(MAX_FRAME_BYTES);
  const got: PeerFrame[] = [];
  for (const chunk of chunks) {
    reader.push(chunk, (body) => {
      got.push(readFrame(body, arrival));
      return true;
    });
  }
  return got;
}

function pieces(bytes: Buffer, nextSize: () => number): Buffer[] {
  const cut: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const size = nextSize();
    cut.push(Buffer.from(bytes.subarray(at, at + size)));
    at += size;
  }
  return cut;
}

function onlyProtocolErrors(run: () => unknown): void {
  try {
    run();
  } catch (error) {
    assert.ok(error instanceof ProtocolError, String(error));
  }
}

/** Flattens frames into their Raft messages and other frames, in order. */
function parts(frames: readonly PeerFrame[]): (Message | PeerFrame)[] {
  return frames.map(plain).flatMap<Message | PeerFrame>((frame) => (frame.kind === 'Raft' ? frame.messages : [frame]));
}

/** Normalizes all payloads to one class, so that frames compare by content. */
function plain(frame: PeerFrame): PeerFrame {
  if (frame.kind === 'ForwardedProposals') {
    return { ...frame, proposals: frame.proposals.map((one) => ({ ...one, data: new Uint8Array(one.data) })) };
  }
  if (frame.kind !== 'Raft') return frame;
  return {
    kind: 'Raft',
    messages: frame.messages.map((message) =>
      message.kind === 'AppendRequest'
        ? { ...message, entries: message.entries.map((entry) => ({ ...entry, data: new Uint8Array(entry.data) })) }
        : message,
    ),
  };
}

function naturals(): fc.Arbitrary<number> {
  return fc.oneof(fc.nat(300), fc.maxSafeNat());
}

function payloads(): fc.Arbitrary<Uint8Array> {
  const large = fc.tuple(fc.integer({ min: 8_000, max: 40_000 }), fc.nat(255));
  return fc.oneof(
    { weight: 8, arbitrary: fc.uint8Array({ maxLength: 300 }) },
    { weight: 1, arbitrary: large.map(([sizeBytes, fill]) => Buffer.alloc(sizeBytes, fill)) },
  );
}

function messages(): fc.Arbitrary<Message> {
  const ids = fc.array(fc.nat(20), { maxLength: 5 });
  const positions = fc.option(record({ index: naturals(), term: naturals() }));
  const common = { from: fc.constant(FROM), to: fc.constant(TO), term: naturals() };
  const kind = <const K extends Message['kind']>(value: K): fc.Arbitrary<K> => fc.constant(value);
  const appends: fc.Arbitrary<Message> = record({
    ...common,
    kind: kind('AppendRequest'),
    previousIndex: fc.nat(2 ** 40),
    previousTerm: naturals(),
    commit: naturals(),
    entries: fc.array(record({ term: naturals(), kind: fc.constantFrom<EntryKind[]>(0, 1), data: payloads() }), {
      maxLength: 8,
    }),
  }).map((append) => ({
    ...append,
    entries: append.entries.map((entry, i) => ({ ...entry, index: append.previousIndex + 1 + i })),
  }));
  return fc.oneof(
    appends,
    record({
      ...common,
      kind: kind('AppendResponse'),
      index: naturals(),
      rejected: fc.boolean(),
      hintIndex: naturals(),
      hintTerm: naturals(),
    }),
    record({
      ...common,
      kind: kind('VoteRequest'),
      isPreVote: fc.boolean(),
      lastIndex: naturals(),
      lastTerm: naturals(),
      isTransfer: fc.boolean(),
      committed: positions,
    }),
    record({
      ...common,
      kind: kind('VoteResponse'),
      isPreVote: fc.boolean(),
      granted: fc.boolean(),
      committed: positions,
    }),
    record({ ...common, kind: kind('Heartbeat'), commit: naturals(), readCounter: naturals() }),
    record({ ...common, kind: kind('HeartbeatResponse'), readCounter: naturals() }),
    record({
      ...common,
      kind: kind('InstallSnapshot'),
      snapshot: record({
        index: naturals(),
        term: naturals(),
        configuration: record({ voters: ids, leaving: fc.option(ids), learners: ids }),
      }),
    }),
    record({ ...common, kind: kind('ReadIndexRequest'), requestId: naturals() }),
    record({ ...common, kind: kind('ReadIndexResponse'), requestId: naturals(), index: naturals() }),
    record({ ...common, kind: kind('TimeoutNow') }),
  );
}

function frames(): fc.Arbitrary<PeerFrame> {
  const kind = <const K extends PeerFrame['kind']>(value: K): fc.Arbitrary<K> => fc.constant(value);
  const json = fc.jsonValue().map((value) => JSON.parse(JSON.stringify(value)) as unknown);
  return fc.oneof(
    record({ kind: kind('Raft'), messages: fc.array(messages(), { maxLength: 6 }) }),
    record({
      kind: kind('ForwardedProposals'),
      term: naturals(),
      proposals: fc.array(record({ sequence: naturals(), data: payloads() }), { maxLength: 4 }),
    }),
    record({
      kind: kind('ForwardRefused'),
      term: naturals(),
      sequences: fc.array(naturals(), { maxLength: 5 }),
      reason: fc.string({ unit: 'grapheme' }),
    }),
    record({ kind: kind('Call'), id: naturals(), method: fc.string(), body: json }),
    record({ kind: kind('CallReply'), id: naturals(), body: json }),
  );
}

function record<T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<T> {
  return fc.record(model, { noNullPrototype: true });
}
