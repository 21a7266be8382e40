import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { connect as connectPlainly } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect } from 'node:tls';
import { issue, makeCa, makeTlsPaths } from '../../transport/testing/certificates.ts';
import { ReloadingTls } from '../../transport/tls/tls.ts';
import { startTestApi } from '../testing/start-test-api.ts';
import type { ClientCertificates } from './http-server.ts';
import type { Refusal } from './tls-rejection-log.ts';

async function startPort(t: TestContext, clientCertificates: ClientCertificates) {
  const files = makeTlsPaths(t);
  await issue(await makeCa('clients'), files, ['127.0.0.1']);
  const tls = new ReloadingTls(files, () => undefined);
  const refusals: Refusal[] = [];
  const onRefused = (refusal: Refusal): void => void refusals.push(refusal);
  const { port } = await startTestApi(t, { tls: { files: tls, clientCertificates, onRefused } });
  const outsider = makeTlsPaths(t);
  await issue(await makeCa('strangers'), outsider, ['a client']);
  const pair = { cert: readFileSync(outsider.certPath), key: readFileSync(outsider.keyPath) };
  /** Connects, sends a request, and waits until the connection closes. */
  const call = async (certificate: Partial<typeof pair>): Promise<void> => {
    const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false, ...certificate });
    socket.on('error', () => undefined);
    socket.end('GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
    socket.resume();
    await new Promise((resolve) => socket.once('close', resolve));
  };
  return { port, pair, refusals, call };
}

const REFUSED = {
  address: '127.0.0.1',
  reason: 'the client certificate was rejected: it was not issued by a CA in --client-tls-ca',
};

for (const clientCertificates of ['Request', 'Require'] as const) {
  test(`a rejected certificate is logged once with the policy ${clientCertificates}`, async (t) => {
    const { pair, refusals, call } = await startPort(t, clientCertificates);
    for (let at = 0; at < 3; at++) await call(pair);
    assert.deepEqual(refusals, [REFUSED]);
  });
}

test('a missing certificate is logged only if one is required', async (t) => {
  const required = await startPort(t, 'Require');
  await required.call({});
  assert.deepEqual(required.refusals, [{ address: '127.0.0.1', reason: 'peer did not return a certificate' }]);
  const requested = await startPort(t, 'Request');
  await requested.call({});
  assert.deepEqual(requested.refusals, []);
});

test('a client that does not speak TLS is logged, but a TCP health check is not', async (t) => {
  const { port, refusals } = await startPort(t, 'Request');
  for (const text of ['', 'GET / HTTP/1.1\r\n\r\n']) {
    const socket = connectPlainly(port, '127.0.0.1');
    socket.on('error', () => undefined);
    socket.end(text);
    socket.resume();
    await new Promise((resolve) => socket.once('close', resolve));
  }
  assert.equal(refusals.length, 1);
});
