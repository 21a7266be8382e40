import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { KubeConfig } from '@kubernetes/client-node';
import { stringify } from 'yaml';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { kubeconfigApiServer } from './kubeconfig.ts';

// The issuer's CA is an intermediate, and the kubeconfig does not contain its root.
const ca = await makeCa('issuer', await makeCa('company'));

function idToken(issuer: string, lifetimeSeconds: number): string {
  const iat = Math.floor(Date.now() / 1000);
  const claims = { iss: issuer, aud: 'kubectl', sub: 'me', iat, exp: iat + lifetimeSeconds };
  return [{ alg: 'RS256' }, claims, 'signature']
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
}

/** Starts an issuer that accepts each refresh token once, and writes a kubeconfig with an expired ID token for it. */
async function setUp(t: TestContext, change: object = {}, secretIn: 'header' | 'body' = 'body') {
  const issued: string[] = [];
  const files = makeTlsPaths(t);
  await issue(ca, files, ['127.0.0.1']);
  const [cert, key] = await Promise.all([readFile(files.certPath), readFile(files.keyPath)]);
  const issuer = createServer({ cert, key }, (request, response) => {
    const send = (status: number, body: object) =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    if (request.method === 'GET') return send(200, { issuer: url, token_endpoint: `${url}/token` });
    void text(request).then((body) => {
      const form = new URLSearchParams(body);
      const hasSecret =
        secretIn === 'body'
          ? form.get('client_secret') === 'secret'
          : request.headers.authorization === `Basic ${btoa('kubectl:secret')}`;
      if (!hasSecret) return send(400, { error: 'invalid_client' });
      if (form.get('refresh_token') !== `refresh-${issued.length}`) return send(400, { error: 'invalid_grant' });
      issued.push(idToken(url, 3600));
      const tokens = { access_token: 'unused', id_token: issued.at(-1), refresh_token: `refresh-${issued.length}` };
      send(200, { token_type: 'bearer', ...tokens });
    });
  });
  await once(issuer.listen(0, '127.0.0.1'), 'listening');
  const url: string = `https://127.0.0.1:${(issuer.address() as AddressInfo).port}`;
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-oidc-'));
  t.after(() => {
    issuer.close();
    return rm(directory, { recursive: true });
  });
  await writeFile(path.join(directory, 'ca.crt'), ca.pem);
  await writeFile(path.join(directory, 'utf-16.crt'), `\ufeff${ca.pem}`, 'utf16le');
  const config = {
    'idp-issuer-url': url,
    'idp-certificate-authority': 'ca.crt',
    'client-id': 'kubectl',
    'client-secret': 'secret',
    'id-token': idToken(url, -60),
    'refresh-token': 'refresh-0',
    ...change,
  };
  const file = path.join(directory, 'config');
  const content = {
    'current-context': 'dev',
    contexts: [{ name: 'dev', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1:6443' } }],
    users: [{ name: 'other' }, { name: 'u', user: { 'auth-provider': { name: 'oidc', config } } }],
  };
  await writeFile(file, `# My clusters\n${stringify(content)}`, { mode: 0o600 });
  const server = await kubeconfigApiServer({ files: [file] });
  return { file, issued, authorization: async () => (await server.credentials(false))['authorization'] };
}

test('a valid ID token is used without a refresh', async (t) => {
  const token = idToken('https://127.0.0.1', 3600);
  const { issued, authorization } = await setUp(t, { 'id-token': token });
  assert.equal(await authorization(), `Bearer ${token}`);
  assert.deepEqual(issued, []);
});

test('an expired or missing ID token is refreshed once for all requests, and again when it expires', async (t) => {
  for (const change of [{}, { 'id-token': undefined }]) {
    const { issued, authorization } = await setUp(t, change);
    t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
    const sent = [...(await Promise.all([authorization(), authorization()])), await authorization()];
    assert.deepEqual(sent, Array(3).fill(`Bearer ${issued[0]}`));
    assert.equal(issued.length, 1);
    t.mock.timers.tick(3_601_000);
    assert.equal(await authorization(), `Bearer ${issued[1]}`);
    t.mock.timers.reset();
  }
});

test('a refresh works with an issuer that requires Basic authentication', async (t) => {
  const { issued, authorization } = await setUp(t, {}, 'header');
  assert.equal(await authorization(), `Bearer ${issued[0]}`);
});

test('new tokens are saved in the kubeconfig, which keeps its comments and permissions', async (t) => {
  const { file, issued, authorization } = await setUp(t);
  const before = await readFile(file, 'utf8');
  await authorization();
  const expected = before.replace(/id-token: .*/, `id-token: ${issued[0]}`).replace('refresh-0', 'refresh-1');
  assert.equal(await readFile(file, 'utf8'), expected);
  assert.equal((await stat(file)).mode & 0o777, 0o600);
});

test("the issuer's CA can be UTF-16 with a byte order mark", async (t) => {
  await assert.doesNotReject((await setUp(t, { 'idp-certificate-authority': 'utf-16.crt' })).authorization());
});

test('a failed refresh reports the user and the reason', async (t) => {
  const fails = async (change: object, reason: RegExp) =>
    assert.rejects((await setUp(t, change)).authorization(), reason);
  await fails({ 'refresh-token': 'revoked' }, /user u: no valid OIDC id-token: .*\(invalid_grant\); log in again$/);
  await fails({ 'refresh-token': undefined }, /expired, and a refresh requires .*refresh-token/);
  await fails({ 'idp-certificate-authority': undefined }, /unable to verify the first certificate/);
});

test('plain client-node cannot refresh an ID token', async (t) => {
  const config = new KubeConfig();
  config.loadFromFile((await setUp(t, { 'idp-certificate-authority': undefined })).file);
  await assert.rejects(config.applyToHTTPSOptions({}), /"server" must be an instance of URL/);
});
