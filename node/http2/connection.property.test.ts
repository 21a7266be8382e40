/** Sends random frame sequences to a whole connection. An exception that escapes the connection fails the test. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import fc from '../../test/fast-check.ts';
import { until } from '../../test/harness/until.ts';
import {
  DEFAULT_MAX_FRAME_BYTES,
  DEFAULT_WINDOW_BYTES,
  ErrorCode,
  Flag,
  FrameType,
  MAX_WINDOW_BYTES,
  Setting,
} from './protocol.ts';
import { encodeSettings } from './settings.ts';
import {
  EMPTY,
  echo,
  frameOf,
  RawClient,
  REQUEST,
  type SeenFrame,
  serve,
  TRAILERS,
  uint32,
} from './testing/raw-client.ts';

const kinds = ['Open', 'Open', 'Data', 'Data', 'Data', 'Data', 'End', 'Reset', 'Window', 'Settings', 'Other'] as const;
const step = fc.record({
  kind: fc.constantFrom(...kinds),
  stream: fc.nat(7),
  size: fc.oneof(fc.nat(20), fc.constant(DEFAULT_MAX_FRAME_BYTES - 1), fc.nat(DEFAULT_MAX_FRAME_BYTES - 1)),
  isVariant: fc.boolean(),
});
type Step = {
  readonly kind: (typeof kinds)[number];
  readonly stream: number;
  readonly size: number;
  readonly isVariant: boolean;
};
/** Few enough steps that the requests always fit the server's receive windows. */
const steps = fc.array(step, { maxLength: 60, size: 'max' });
const chunkBytes = fc.integer({ min: 1000, max: 100_000 });

const extreme = fc.constantFrom(0, 1, 3, MAX_WINDOW_BYTES, 0xffff_ffff);
const arbitraryFrame = fc
  .tuple(
    fc.nat(10),
    fc.oneof(fc.constantFrom(...Object.values(Flag)), fc.nat(255)),
    fc.oneof(fc.nat(15), extreme),
    fc.oneof(
      fc.uint8Array({ maxLength: 12 }),
      extreme.map(uint32),
      fc.tuple(fc.nat(7), extreme).map(([id, value]) => Buffer.concat([Buffer.of(0, id), uint32(value)])),
      fc.constantFrom(EMPTY, REQUEST, TRAILERS, Buffer.alloc(DEFAULT_MAX_FRAME_BYTES + 1)),
    ),
  )
  .map((parts) => frameOf(...parts));

/** Turns steps into frames that RFC 9113 allows, and tracks what the server may and must send in response. */
class Conversation {
  readonly frames: Buffer[] = [];
  /** The request bodies of the streams that the client has not reset. */
  readonly bodies = new Map<number, Buffer[]>();
  readonly unfinished = new Set<number>();
  /** The sum of the window updates, by stream ID. */
  readonly credit = new Map<number, number>();
  largestInitialWindow: number;
  #lastId = -1;

  constructor(initialWindow: number, all: readonly Step[]) {
    this.largestInitialWindow = initialWindow;
    this.#setInitialWindow(initialWindow);
    for (const each of all) this.#take(each);
  }

  #take({ kind, stream, size, isVariant }: Step): void {
    const id = [...this.unfinished][stream % this.unfinished.size];
    if (kind === 'Open' || id === undefined) return this.#open(isVariant ? size % REQUEST.length : null);
    switch (kind) {
      case 'Data': {
        const data = Buffer.alloc(size, `frame ${this.frames.length}`);
        this.bodies.get(id)!.push(data);
        if (!isVariant) return this.#add(FrameType.Data, Flag.None, id, data);
        const padding = Buffer.alloc((DEFAULT_MAX_FRAME_BYTES - 1 - size) % 256);
        return this.#add(FrameType.Data, Flag.Padded, id, Buffer.concat([Buffer.of(padding.length), data, padding]));
      }
      case 'End':
        this.unfinished.delete(id);
        if (isVariant) return this.#add(FrameType.Headers, Flag.EndHeaders | Flag.EndStream, id, TRAILERS);
        return this.#add(FrameType.Data, Flag.EndStream, id, EMPTY);
      case 'Reset':
        this.unfinished.delete(id);
        this.bodies.delete(id);
        return this.#add(FrameType.RstStream, Flag.None, id, uint32(ErrorCode.Cancel));
      case 'Window': {
        const target = isVariant ? 0 : id;
        this.credit.set(target, (this.credit.get(target) ?? 0) + size + 1);
        return this.#add(FrameType.WindowUpdate, Flag.None, target, uint32(size + 1));
      }
      case 'Settings':
        return this.#setInitialWindow(size);
      case 'Other':
        return this.#add(isVariant ? FrameType.Priority : 0xff, Flag.None, id, Buffer.alloc(5));
    }
  }

  #open(splitAt: number | null): void {
    this.#lastId += 2;
    const id = this.#lastId;
    this.bodies.set(id, []);
    this.unfinished.add(id);
    if (splitAt === null) return this.#add(FrameType.Headers, Flag.EndHeaders, id, REQUEST);
    this.#add(FrameType.Headers, Flag.None, id, REQUEST.subarray(0, splitAt));
    this.#add(FrameType.Continuation, Flag.EndHeaders, id, REQUEST.subarray(splitAt));
  }

  #setInitialWindow(bytes: number): void {
    this.largestInitialWindow = Math.max(this.largestInitialWindow, bytes);
    this.#add(FrameType.Settings, Flag.None, 0, encodeSettings([[Setting.InitialWindowSize, bytes]]));
  }

  #add(type: number, flags: number, id: number, payload: Buffer): void {
    this.frames.push(frameOf(type, flags, id, payload));
  }
}

const initialWindow = fc.constantFrom(0, 10, DEFAULT_WINDOW_BYTES, 1 << 20);

test('any valid frame sequence gets complete responses within the flow control windows', async (t) => {
  const converse = await startEchoServer(t);
  const property = fc.property(initialWindow, steps, chunkBytes, async (window, all, chunk) => {
    const { frames, bodies, unfinished, credit, largestInitialWindow } = new Conversation(window, all);
    await converse(frames, chunk, async (client) => {
      await client.settled();
      assert.ok(dataOf(client.frames).length <= DEFAULT_WINDOW_BYTES + (credit.get(0) ?? 0));
      for (const id of bodies.keys()) assert.ok(client.dataBytes(id) <= largestInitialWindow + (credit.get(id) ?? 0));

      for (const id of unfinished) client.send(FrameType.Data, Flag.EndStream, id);
      for (const id of [0, ...bodies.keys()]) client.send(FrameType.WindowUpdate, Flag.None, id, uint32(1 << 24));
      for (const [id, body] of bodies) {
        const response = (): SeenFrame[] => client.frames.filter(({ streamId }) => streamId === id);
        await until(() => client.isClosed || response().some(endsStream));
        assert.ok(dataOf(response()).equals(Buffer.concat(body)), `the body of stream ${id}`);
      }
      assert.deepEqual(
        client.frames.filter(({ type }) => type === FrameType.GoAway || type === FrameType.RstStream),
        [],
      );
    });
  });
  await fc.assert(property, { numRuns: 100 });
});

test('after any invalid frames, a connection still responds or has ended with GOAWAY', async (t) => {
  const converse = await startEchoServer(t);
  const insertions = fc.array(fc.tuple(fc.nat(), arbitraryFrame), { minLength: 1, maxLength: 3 });
  const endings = new Set<string>();
  const property = fc.property(initialWindow, steps, insertions, chunkBytes, async (window, all, inserted, chunk) => {
    const { frames } = new Conversation(window, all);
    for (const [at, frame] of inserted) frames.splice(at % (frames.length + 1), 0, frame);
    await converse(frames, chunk, async (client) => {
      const ending = await client.settled().then(
        () => 'responded',
        () => 'closed',
      );
      if (ending === 'closed') assert.ok(client.frames.some(({ type }) => type === FrameType.GoAway));
      endings.add(ending);
    });
  });
  await fc.assert(property, { numRuns: 200 });
  assert.deepEqual(endings, new Set(['responded', 'closed']));
});

type Converse = (
  frames: readonly Buffer[],
  chunk: number,
  check: (client: RawClient) => Promise<void>,
) => Promise<void>;

/** Returns a function that sends frames on a new connection, and checks what must hold for any input. */
async function startEchoServer(t: TestContext): Promise<Converse> {
  const callbacksByStream: string[][] = [];
  const server = await serve(t, {
    onStream: (stream) => {
      const callbacks: string[] = [];
      callbacksByStream.push(callbacks);
      const receiver = echo(stream);
      return {
        data: (chunk) => {
          callbacks.push('data');
          receiver.data(chunk);
        },
        end: () => {
          callbacks.push('end');
          receiver.end();
        },
        closed: () => void callbacks.push('closed'),
      };
    },
  });
  return async (frames, chunk, check) => {
    const client = await RawClient.connect(t, server);
    client.socket.setNoDelay(true);
    try {
      const bytes = Buffer.concat(frames);
      for (let at = 0; at < bytes.length; at += chunk) {
        client.socket.write(bytes.subarray(at, at + chunk));
        await new Promise(setImmediate);
      }
      await check(client);
    } finally {
      client.socket.destroy();
    }
    await until(() => server.closed.count === server.connections.length);
    for (const callbacks of callbacksByStream.splice(0)) assert.match(callbacks.join(' '), /^(data )*(end )?closed$/);
    assertOrderly(client.frames);
  };
}

/** Every response starts with headers, and nothing of it follows its end. */
function assertOrderly(frames: readonly SeenFrame[]): void {
  const states = new Map<number, 'Started' | 'Ended'>();
  for (const frame of frames) {
    const { type, streamId } = frame;
    if (type === FrameType.Data) assert.equal(states.get(streamId), 'Started');
    if (type === FrameType.Headers) {
      assert.notEqual(states.get(streamId), 'Ended');
      states.set(streamId, 'Started');
    }
    if (endsStream(frame)) states.set(streamId, 'Ended');
  }
}

function endsStream({ type, flags }: SeenFrame): boolean {
  return type === FrameType.RstStream || (type === FrameType.Headers && (flags & Flag.EndStream) !== 0);
}

function dataOf(frames: readonly SeenFrame[]): Buffer {
  return Buffer.concat(frames.filter(({ type }) => type === FrameType.Data).map(({ payload }) => payload));
}
