/** Malformed handshakes, from a caller and from a responder. The frames have valid checksums, so they reach the parsers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import test from 'node:test';
import { crc32 } from 'node:zlib';
import { damagedBytes } from '../../../test/damaged-bytes.ts';
import fc from '../../../test/fast-check.ts';
import { until } from '../../../test/harness/until.ts';
import { parseAddress } from '../address.ts';
import { call, callsFrom, ended, helloOf, linkAll, startMember } from '../testing/members.ts';
import { FrameType } from '../wire/frame-types.ts';

/** A member dials the address that a caller advertises, so the generated ones are all invalid. */
const INVALID_ADDRESSES = ['', 'nowhere', ':', '[', 'a:b', 'a:99999', '\0'];
const hello = { ...helloOf(3), peerAddress: 'nowhere' };
const refusal = { code: 'NotReady', message: 'later' };
const VALID: readonly (readonly [type: number, message: object])[] = [
  ...['Stream', 'Express', 'Snapshot'].map(
    (purpose) => [FrameType.Hello, { purpose, hello, expected: { id: 1, incarnation: 'incarnation-1' } }] as const,
  ),
  [FrameType.Welcome, hello],
  [FrameType.Refused, refusal],
  [FrameType.Goodbye, { reason: 'stopping', refusal }],
  [FrameType.Inquiry, {}],
];

function bodyOf(type: number, message: unknown): Buffer {
  const json = Buffer.from(JSON.stringify(message));
  const { length } = json;
  return Buffer.from([type, ...(length < 128 ? [length] : [(length & 127) | 128, length >> 7]), ...json]);
}

function frameOf(body: Buffer): Buffer {
  const header = Buffer.alloc(8);
  header.writeUInt32LE(body.length, 0);
  header.writeUInt32LE(crc32(body), 4);
  return Buffer.concat([header, body]);
}

/** The message with one field replaced, at any depth. */
function withOtherField(message: unknown, name = ''): fc.Arbitrary<unknown> {
  if (name === 'peerAddress') return fc.constantFrom(null, 7, ...INVALID_ADDRESSES);
  const other = fc.oneof(fc.jsonValue({ maxDepth: 1 }), fc.constantFrom(0, -1, 2 ** 53, '', 'x'.repeat(15_000)));
  if (typeof message !== 'object' || message === null) return other;
  const changed = Object.entries(message).map(([field, value]) =>
    withOtherField(value, field).map((replacement) => ({ ...message, [field]: replacement })),
  );
  return fc.oneof(other, ...changed);
}

const body = fc.oneof(
  ...VALID.flatMap(([type, message]) => [
    fc.constant(bodyOf(type, message)),
    withOtherField(message).map((changed) => bodyOf(type, changed)),
    damagedBytes(bodyOf(type, message)).filter(
      (bytes) => !bytes.includes('peerAddress') || bytes.includes('"nowhere"'),
    ),
  ]),
  fc
    .tuple(fc.constantFrom(...Object.values(FrameType)), fc.uint8Array())
    .map(([type, rest]) => Buffer.of(type, ...rest)),
);
const frame = body.map(frameOf);
const input = fc
  .array(fc.oneof({ arbitrary: frame, weight: 9 }, frame.chain(damagedBytes)), { minLength: 1, maxLength: 3 })
  .map((frames) => Buffer.concat(frames));

test("a malformed handshake ends only its caller's connection", async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await linkAll([one, two]);
  const { port } = parseAddress(one.network.address());
  const property = fc.property(input, (bytes) => ended(connect(port, '127.0.0.1').end(bytes)));
  await fc.assert(property, { numRuns: 500 });
  assert.ok(one.logged.some(({ fields }) => String(fields['reason']).startsWith('a hello is invalid')));
  assert.ok(
    one.disconnected.some(({ from }) => from === 3),
    'no handshake succeeded',
  );
  assert.ok(!one.disconnected.some(({ from }) => from === 2));
  two.network.send(1, call(7));
  await until(() => callsFrom(one, 2).includes(7));
});

test('a malformed response to a handshake only makes the member dial again', async (t) => {
  const responder = createServer();
  await once(responder.listen(0, '127.0.0.1'), 'listening');
  const waiting: Socket[] = [];
  let onCaller = (): void => {};
  responder.on('connection', (socket) => {
    waiting.push(socket.on('error', () => {}));
    onCaller();
  });
  t.after(() => {
    responder.close();
    for (const socket of waiting) socket.destroy();
  });
  const one = await startMember(t, 1, { options: { reconnect: { minMs: 1, maxMs: 1 } } });
  const address = `127.0.0.1:${(responder.address() as AddressInfo).port}`;
  one.network.setPeers([{ id: 3, address, incarnation: hello.incarnation }], 3);
  const property = fc.property(input, async (bytes) => {
    if (waiting.length === 0)
      await new Promise<void>((resolve) => {
        onCaller = resolve;
      });
    const socket = waiting.shift()!;
    if (!socket.destroyed) await ended(socket.end(bytes));
  });
  await fc.assert(property, { numRuns: 300 });
  assert.ok(one.connected.includes(3), 'no handshake succeeded');
  assert.ok(one.logged.some(({ fields }) => String(fields['reason']).includes('a welcome is invalid')));
});
