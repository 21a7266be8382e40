/** The time limit on request bodies, in both JSON APIs and over both HTTP versions. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import type { Writable } from 'node:stream';
import test, { type TestContext } from 'node:test';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { Upload } from '../admission/upload.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const STEP_MS = 5000;

async function startUpload(t: TestContext, protocol: string, path: string, headers: Record<string, string> = {}) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const { url, client } = await startTestEtcd(t);
  const { mock: arrivals } = t.mock.method(Upload.prototype, 'advance');
  const arrivedBytes = () => arrivals.calls.reduce((sum, call) => sum + call.arguments[0], 0);
  const body: Writable =
    protocol === 'HTTP/2'
      ? client.session.request({ ':method': 'POST', ':path': path, ...headers }).resume()
      : httpRequest(url + path, { method: 'POST', headers });
  const status = once(body, 'response').then(([response]) => response.statusCode ?? response[':status']);
  body.on('error', () => {});
  const sendFor = async (durationMs: number, bytesPerStep: number): Promise<void> => {
    for (let sentMs = 0; sentMs < durationMs; sentMs += STEP_MS) {
      arrivals.resetCalls();
      body.write(' '.repeat(bytesPerStep));
      await spinUntil(() => arrivedBytes() >= bytesPerStep || body.destroyed);
      t.mock.timers.tick(STEP_MS);
    }
  };
  return { url, body, status, sendFor };
}

for (const protocol of ['HTTP/1.1', 'HTTP/2']) {
  for (const path of ['/v1/txn', '/v3/kv/txn']) {
    test(`${protocol} ${path}: a body that keeps arriving may take minutes`, async (t) => {
      const { body, status, sendFor } = await startUpload(t, protocol, path);
      await sendFor(550_000, 6000);
      body.end('{}');
      assert.equal(await status, 200);
    });

    test(`${protocol} ${path}: a body that slows to a trickle is rejected after a minute`, async (t) => {
      const { status, sendFor } = await startUpload(t, protocol, path);
      await sendFor(30_000, 12_000);
      await sendFor(60_000, 1);
      assert.equal(await status, 400);
    });
  }

  test(`${protocol}: an abandoned attempt cannot arrive after its idempotency key has expired`, async (t) => {
    const { body, status, sendFor } = await startUpload(t, protocol, '/v1/txn', { 'idempotency-key': 'k' });
    await sendFor(65_000, 6000);
    body.end('{}');
    assert.equal(await status, 400);
  });

  test(`${protocol}: a body with an idempotency key has a full minute without a poll`, async (t) => {
    const { body, status, sendFor } = await startUpload(t, protocol, '/v1/txn', { 'idempotency-key': 'k' });
    await sendFor(60_000, 6000);
    body.end('{}');
    assert.equal(await status, 200);
  });

  test(`${protocol}: a body with an idempotency key has time while its client polls`, async (t) => {
    const headers = { 'idempotency-key': 'k', 'x-quorate-upload': 'u' };
    const { url, body, status, sendFor } = await startUpload(t, protocol, '/v1/txn', headers);
    for (let polls = 0; polls < 12; polls++) {
      await sendFor(50_000, 6000);
      await (await fetch(`${url}/v1/uploads?ids=u`)).text();
    }
    body.end('{}');
    assert.equal(await status, 200);
  });
}

test('the limit does not end a watch', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const { url, put } = await startTestEtcd(t);
  const watch = await fetch(`${url}/v1/watch?prefix=`);
  t.mock.timers.tick(180_000);
  await put('/v1/kv/late', 'v');
  for await (const chunk of watch.body!) if (Buffer.from(chunk).includes('late')) return;
  assert.fail('the watch has ended');
});
