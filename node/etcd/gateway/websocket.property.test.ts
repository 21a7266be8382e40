import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import test from 'node:test';
import { damagedBytes } from '../../../test/damaged-bytes.ts';
import fc from '../../../test/fast-check.ts';
import { until } from '../../../test/harness/until.ts';
import { startTestEtcd } from '../testing/start-test-etcd.ts';

const key = btoa('k');
const VALID: Record<string, readonly object[]> = {
  watch: [
    { create_request: { key, range_end: btoa('l'), start_revision: '1', filters: ['NOPUT'], watch_id: 3 } },
    { cancel_request: { watch_id: 3 } },
    { progress_request: {} },
  ],
  'lease/keepalive': [{ ID: '7' }],
  'election/observe': [{ name: key }],
  'maintenance/snapshot': [{}],
};
const [FINAL, TEXT] = [0x80, 1];

/** The mask of zeros leaves the payload as it is. */
function frameOf(firstByte: number, payload: Uint8Array): Buffer {
  const { length } = payload;
  const size = length < 126 ? [0x80 | length] : [0x80 | 126, length >> 8, length & 0xff];
  return Buffer.from([firstByte, ...size, 0, 0, 0, 0, ...payload]);
}

function framesOf(message: object): fc.Arbitrary<Buffer> {
  const valid = Buffer.from(JSON.stringify(message));
  const withOtherFields = fc
    .tuple(fc.constantFrom('unknown', ...Object.keys(message)), fc.jsonValue({ maxDepth: 2 }))
    .map(([name, value]) => Buffer.from(JSON.stringify({ ...message, [name]: value })));
  const payload = fc.oneof(fc.constant(valid), damagedBytes(valid), withOtherFields);
  // Continuations, binary messages, control frames, and reserved bits and opcodes.
  const otherFirstByte = fc.oneof(fc.constantFrom(0, 1, 0x80, 0x82, 0x88, 0x89, 0x8a), fc.nat(255));
  return fc.oneof(
    { arbitrary: payload.map((bytes) => frameOf(FINAL | TEXT, bytes)), weight: 3 },
    fc.tuple(otherFirstByte, payload).map(([firstByte, bytes]) => frameOf(firstByte, bytes)),
    damagedBytes(frameOf(FINAL | TEXT, valid)),
  );
}

for (const [path, messages] of Object.entries(VALID)) {
  test(`no frames on ${path} cause an internal error or keep memory`, async (t) => {
    const etcd = await startTestEtcd(t);
    const { admission } = etcd.member;
    const errors: unknown[] = [];
    admission.clients.onContainedError = (error) => void errors.push(error);
    await etcd.post('/v3/lease/grant', { ID: 7, TTL: 600 });
    const handshake = [
      `GET /v3/${path} HTTP/1.1`,
      'Host: localhost',
      'Connection: Upgrade',
      'Upgrade: websocket',
      'Sec-WebSocket-Version: 13',
      'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==',
    ];
    const frames = fc.array(fc.oneof(...messages.map(framesOf)), { minLength: 1, maxLength: 4 });
    const property = fc.property(frames, async (sent) => {
      const socket = connect(etcd.port, '127.0.0.1').on('error', () => {});
      const closed = new Promise((resolve) => socket.once('close', resolve));
      socket.write(`${handshake.join('\r\n')}\r\n\r\n`);
      assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 101 /);
      socket.resume().end(Buffer.concat(sent));
      await closed;
      assert.deepEqual([...errors.splice(0), ...etcd.faults.splice(0)], []);
    });
    await fc.assert(property, { numRuns: 100 });
    await until('all calls have ended', () => admission.requests.size === 0 && etcd.member.watchesOpen === 0);
    await until('their memory is free', () => admission.memory.usedBytes === 0);
    assert.ok(etcd.calls.some((call) => call.endsWith(' InvalidArgument')));
    assert.deepEqual([...errors, ...etcd.faults], []);
  });
}
