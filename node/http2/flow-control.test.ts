/** Flow control in both directions (RFC 9113, section 5.2). */
import assert from 'node:assert/strict';
import test from 'node:test';
import { systemClock } from '../../platform/runtime/clock.ts';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { testAdmission, testClient } from '../admission/testing/test-admission.ts';
import { encodeHeaders } from './hpack/encode.ts';
import { ErrorCode, Flag, FrameType, Setting } from './protocol.ts';
import { encodeSettings } from './settings.ts';
import type { Receiver, Stream } from './stream.ts';
import { OK, RawClient, serve, TRAILERS, uint32 } from './testing/raw-client.ts';

const { Data, Headers, RstStream, Settings, GoAway, WindowUpdate } = FrameType;
const KIB = 1024;

function windowOf(bytes: number): Buffer {
  return encodeSettings([[Setting.InitialWindowSize, bytes]]);
}

/** Immediately responds to each request with `bytes` bytes. */
function responder(bytes: number, onStream: (stream: Stream) => void = () => {}) {
  return (stream: Stream): Receiver => {
    onStream(stream);
    return {
      data: () => {},
      end: () => {
        stream.sendHeaders(OK);
        void stream.send(Buffer.alloc(bytes, stream.id));
        stream.finish(TRAILERS);
      },
      closed: () => {},
    };
  };
}

test('data is limited by the stream window, and trailers follow the last of it', async (t) => {
  const client = await RawClient.connect(t, await serve(t, { onStream: responder(100) }), windowOf(30));
  client.request(1);
  await client.settled();
  assert.equal(client.dataBytes(1), 30);
  client.send(WindowUpdate, 0, 1, uint32(69));
  await client.settled();
  assert.equal(client.dataBytes(1), 99);
  client.send(WindowUpdate, 0, 1, uint32(1));
  await client.next(({ type, flags }) => type === Headers && (flags & Flag.EndStream) !== 0);
  assert.equal(client.dataBytes(1), 100);
});

test('data is limited by the connection window, regardless of the stream windows', async (t) => {
  const client = await RawClient.connect(t, await serve(t, { onStream: responder(100 * KIB) }), windowOf(2 ** 30));
  client.request(1);
  client.request(3);
  const sent = (): number => client.dataBytes(1) + client.dataBytes(3);
  while (sent() < 65_535) await client.nextOf(Data);
  await client.settled();
  await client.settled();
  assert.equal(sent(), 65_535);
  client.send(WindowUpdate, 0, 0, uint32(200 * KIB));
  for (let ends = 0; ends < 2; ends += 1) {
    await client.next(({ type, flags }) => type === Headers && (flags & Flag.EndStream) !== 0);
  }
  assert.equal(sent(), 200 * KIB);
});

test('waiting streams are served round-robin, so a large response does not block a small one', async (t) => {
  let large: Stream | null = null;
  const onStream = (stream: Stream): Receiver => {
    large ??= stream;
    return responder(stream === large ? 10_000 * KIB : 10)(stream);
  };
  const client = await RawClient.connect(t, await serve(t, { onStream }), windowOf(2 ** 30));
  client.request(1);
  await client.settled();
  client.request(3);
  client.send(WindowUpdate, 0, 0, uint32(64 * KIB));
  await client.next(
    ({ type, streamId, flags }) => type === Headers && streamId === 3 && (flags & Flag.EndStream) !== 0,
  );
  assert.ok(client.dataBytes(1) <= 128 * KIB);
  client.request(5);
  client.send(WindowUpdate, 0, 0, uint32(2 ** 30));
  await client.next(
    ({ type, streamId, flags }) => type === Headers && streamId === 1 && (flags & Flag.EndStream) !== 0,
  );
  assert.equal(client.dataBytes(1), 10_000 * KIB);
  assert.ok(client.frames.every(({ payload }) => payload.length <= 16 * KIB));
});

test('a new INITIAL_WINDOW_SIZE applies to open streams, and can make their windows negative', async (t) => {
  const client = await RawClient.connect(t, await serve(t, { onStream: responder(100) }), windowOf(50));
  client.request(1);
  await client.settled();
  client.send(Settings, 0, 0, windowOf(10));
  client.send(WindowUpdate, 0, 1, uint32(40));
  await client.settled();
  assert.equal(client.dataBytes(1), 50);
  client.send(WindowUpdate, 0, 1, uint32(1));
  await client.settled();
  assert.equal(client.dataBytes(1), 51);
  client.send(Settings, 0, 0, windowOf(1000));
  await client.next(({ type, flags }) => type === Headers && (flags & Flag.EndStream) !== 0);
});

test('send applies backpressure until the client reads or disconnects', async (t) => {
  const streams: Stream[] = [];
  const onStream = (stream: Stream): Receiver => {
    streams.push(stream);
    stream.sendHeaders(OK);
    return { data: () => {}, end: () => {}, closed: () => {} };
  };
  const client = await RawClient.connect(t, await serve(t, { onStream }), windowOf(0));
  client.request(1);
  client.request(3);
  await client.settled();
  const [one, two] = streams as [Stream, Stream];
  assert.equal(one.send(Buffer.alloc(KIB)), undefined);
  const capacity = one.send(Buffer.alloc(64 * KIB));
  assert.ok(capacity !== undefined);
  assert.equal(one.send(Buffer.alloc(KIB)), capacity);
  client.send(WindowUpdate, 0, 1, uint32(66 * KIB));
  client.send(WindowUpdate, 0, 0, uint32(66 * KIB));
  await capacity;
  assert.equal(one.send(Buffer.alloc(KIB)), undefined);
  const never = two.send(Buffer.alloc(128 * KIB));
  client.send(RstStream, 0, 3, uint32(ErrorCode.Cancel));
  await never;
  assert.equal(two.destroyed, true);
  assert.equal(two.send(Buffer.alloc(128 * KIB)), undefined);
});

test('the server sends window updates in batches as it consumes data', async (t) => {
  const client = await RawClient.connect(t, await serve(t, { onStream: responder(0) }));
  client.request(1, { isEnd: false });
  const chunk = Buffer.alloc(16 * KIB);
  for (let n = 0; n < 31; n += 1) client.send(Data, 0, 1, chunk);
  await client.settled();
  const raised = (streamId: number): number[] =>
    client.frames
      .filter((frame) => frame.type === WindowUpdate && frame.streamId === streamId)
      .map(({ payload }) => payload.readUInt32BE(0));
  // Each update returns the consumed bytes, and doubles the window.
  const growth = [32, 48, 96, 192, 384].map((size) => size * KIB);
  assert.deepEqual(raised(1), growth);
  client.send(Data, Flag.Padded, 1, [255, ...chunk.subarray(1)]);
  await client.settled();
  assert.deepEqual(raised(1), [...growth, 768 * KIB]);
  for (let n = 0; n < 96; n += 1) client.send(Data, 0, 1, chunk);
  await client.settled();
  assert.deepEqual(raised(1), [...growth, 768 * KIB, 512 * KIB, 512 * KIB, 512 * KIB]);
  assert.deepEqual(raised(0), [4096 * KIB - 65_535, 2048 * KIB]);
});

test('a paused stream gets no window updates while the connection does, and exceeding its window resets it', async (t) => {
  const streams: Stream[] = [];
  let received = 0;
  const onStream = (stream: Stream): Receiver => {
    streams.push(stream);
    stream.pause();
    const data = (chunk: Buffer): void => {
      received += chunk.length;
    };
    return { data, end: () => {}, closed: () => {} };
  };
  const client = await RawClient.connect(t, await serve(t, { onStream }));
  client.request(1, { isEnd: false });
  const chunk = Buffer.alloc(16 * KIB);
  // A client that has not yet seen the settings may exceed the announced window.
  for (let n = 0; n < 3; n += 1) client.send(Data, 0, 1, chunk);
  await client.settled();
  assert.equal(received, 48 * KIB);
  assert.ok(!client.frames.some(({ type, streamId }) => type === WindowUpdate && streamId === 1));
  streams[0]!.resume(2048 * KIB);
  assert.equal((await client.nextOf(WindowUpdate, 1)).payload.readUInt32BE(0), (48 + 2048 - 16) * KIB);
  streams[0]!.pause();
  for (let n = 0; n < 128 + 3; n += 1) client.send(Data, 0, 1, chunk);
  assert.equal((await client.nextOf(RstStream, 1)).payload.readUInt32BE(0), ErrorCode.FlowControlError);
  assert.ok(client.frames.some(({ type, streamId }) => type === WindowUpdate && streamId === 0));
  // Data for closed streams counts toward the connection window, and is credited back to it.
  for (let n = 0; n < 600; n += 1) client.send(Data, 0, 1, chunk);
  await client.settled();
  assert.ok(!client.frames.some(({ type }) => type === GoAway));
});

test('unread responses share one budget across connections, and are aborted when it is exhausted', async (t) => {
  let nowMs = 0;
  const admission = testAdmission({ budgetBytes: 300 * KIB }, { ...systemClock, nowMs: () => nowMs });
  const onStream = responder(200 * KIB, (stream) => {
    stream.aborted = encodeHeaders([['why', 'no room']]);
  });
  const server = await serve(t, { onStream, admission });
  const [left, read] = [
    await RawClient.connect(t, server, windowOf(0)),
    await RawClient.connect(t, server, windowOf(0)),
  ];
  left.request(1);
  read.request(1);
  await left.settled();
  await read.settled();
  assert.equal(admission.memory.usedBytes, 400 * KIB);
  nowMs = 5010;
  // A client that reads gets more time.
  read.send(WindowUpdate, 0, 1, uint32(50 * KIB));
  await read.settled();
  assert.equal(admission.memory.usedBytes, 400 * KIB, 'a single buffer counts in full until it is completely sent');
  admission.memory.reserve(testClient(admission), 'request').tryAdd(1000 * KIB);
  assert.equal(admission.memory.usedBytes, 200 * KIB);
  const trailers = await left.next(({ type, flags }) => type === Headers && (flags & Flag.EndStream) !== 0);
  assert.ok(trailers.payload.includes('no room'));
  left.request(3);
  await left.settled();
  assert.equal(admission.memory.usedBytes, 400 * KIB);
  left.socket.destroy();
  read.send(WindowUpdate, 0, 1, uint32(150 * KIB));
  read.send(WindowUpdate, 0, 0, uint32(150 * KIB));
  await read.next(({ type, flags }) => type === Headers && (flags & Flag.EndStream) !== 0);
  await spinUntil(
    () => admission.memory.usedBytes === 0,
    () => read.settled(),
  );
});

test('an aborted response without status trailers is reset, so that it does not look complete', async (t) => {
  let nowMs = 0;
  const admission = testAdmission({ budgetBytes: 100 * KIB }, { ...systemClock, nowMs: () => nowMs });
  const client = await RawClient.connect(t, await serve(t, { onStream: responder(200 * KIB), admission }), windowOf(0));
  client.request(1);
  await client.settled();
  nowMs = 5010;
  admission.memory.reserve(testClient(admission), 'request').tryAdd(1000 * KIB);
  const reset = await client.next(({ type }) => type === RstStream);
  assert.equal(reset.streamId, 1);
});
