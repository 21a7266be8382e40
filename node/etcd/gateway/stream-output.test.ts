import assert from 'node:assert/strict';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import test from 'node:test';
import { until } from '../../../test/harness/until.ts';
import { startTestEtcd } from '../testing/start-test-etcd.ts';

const WATCHES = 20;
const key = btoa('key');
/** One put makes all these watches respond together. */
const body = JSON.stringify({ create_request: { key } }).repeat(WATCHES);

function assertOneDocumentEach(chunks: readonly string[]): void {
  assert.equal(chunks.length, 2 * WATCHES);
  for (const chunk of chunks) assert.ok(JSON.parse(chunk).result);
}

const countDocuments = (text: string): number => text.split('}\n').length - 1;

for (const valueBytes of [1, 300_000]) {
  test(`each event with a ${valueBytes}-byte value is one HTTP/1.1 chunk`, async (t) => {
    const etcd = await startTestEtcd(t);
    const socket = connect(Number(new URL(etcd.url).port), '127.0.0.1');
    let text = '';
    socket.setEncoding('latin1').on('data', (data) => {
      text += data;
    });
    socket.write(`POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    await until(() => countDocuments(text) === WATCHES);
    await etcd.post('/v3/kv/put', { key, value: btoa('v'.repeat(valueBytes)) });
    await until(() => countDocuments(text) === 2 * WATCHES);
    socket.destroy();
    const sizesAndChunks = text.split('\r\n\r\n')[1]!.split('\r\n');
    assertOneDocumentEach(sizesAndChunks.filter((_, index) => index % 2 === 1));
  });
}

test('each small event is one HTTP/2 DATA frame', async (t) => {
  const etcd = await startTestEtcd(t);
  const session = connectHttp2(etcd.url);
  const frames: string[] = [];
  const stream = session.request({ ':method': 'POST', ':path': '/v3/watch' });
  stream.on('data', (data) => frames.push(String(data))).end(body);
  await until(() => countDocuments(frames.join('')) === WATCHES);
  await etcd.post('/v3/kv/put', { key });
  await until(() => countDocuments(frames.join('')) === 2 * WATCHES);
  session.destroy();
  assertOneDocumentEach(frames);
});
