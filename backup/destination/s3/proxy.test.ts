/** The host names in these tests do not resolve, so only a proxy can reach the stores. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request as send } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setProxyVariables, startRefusingProxy } from '../../../test/harness/http-proxy.ts';
import { contentOf, pieces } from '../testing/contract.ts';
import { useS3Store } from '../testing/credentials.ts';
import { startS3Store } from '../testing/s3-store.ts';
import { S3Destination } from './s3.ts';

const NO_RETRIES = { retryForMs: 0, onRetry: () => {} };

/**
 * Starts a proxy, and makes this process use it for everything except loopback.
 * @param place maps a requested URL to the real one
 * @returns the URLs that the proxy received
 */
async function useProxy(t: TestContext, place: (url: string) => string): Promise<readonly string[]> {
  const seen: string[] = [];
  const proxy = createServer((request, response) => {
    seen.push(request.url!);
    const options = { method: request.method!, headers: request.headers };
    const forwarded = send(place(request.url!), options, (reply) => {
      response.writeHead(reply.statusCode!, reply.headers);
      reply.pipe(response);
    });
    request.pipe(forwarded);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    proxy.close();
    proxy.closeAllConnections();
  });
  const { port } = proxy.address() as AddressInfo;
  setProxyVariables(t, { HTTP_PROXY: `http://127.0.0.1:${port}`, NO_PROXY: '127.0.0.1' });
  return seen;
}

test('honors the standard proxy variables and their exceptions', async (t) => {
  await using store = await startS3Store();
  const seen = await useProxy(t, (url) => url.replace('http://store.invalid', store.url));
  useS3Store('http://store.invalid');
  const large = Buffer.alloc(20_000_000, 7);
  const behind = new S3Destination({ bucket: 'b', prefix: '', endpoint: null, retryPolicy: NO_RETRIES });
  await behind.create('large', pieces(large));
  assert.ok((await contentOf(behind, 'large')).equals(large));
  assert.ok(seen.length >= 5);
  const direct = new S3Destination({ bucket: 'b', prefix: '', endpoint: store.url, retryPolicy: NO_RETRIES });
  const before = seen.length;
  assert.deepEqual(await direct.list(''), ['large']);
  assert.equal(seen.length, before);
});

function listAt(endpoint: string): Promise<readonly string[]> {
  useS3Store(endpoint);
  return new S3Destination({ bucket: 'b', prefix: '', endpoint: null, retryPolicy: NO_RETRIES }).list('');
}

test('a CIDR range in NO_PROXY exempts the store, whose errors then name no proxy', async (t) => {
  await using store = await startS3Store({ fault: () => ({ status: 403, code: 'AccessDenied' }) });
  setProxyVariables(t, { HTTP_PROXY: (await startRefusingProxy(t)).url, NO_PROXY: '127.0.0.0/8' });
  await assert.rejects(listAt(store.url), /\(AccessDenied\): HTTP 403$/);
});

for (const scheme of ['http', 'https']) {
  test(`a refused ${scheme} request names the status and the proxy, without its password`, async (t) => {
    const proxy = await startRefusingProxy(t);
    setProxyVariables(t, { [`${scheme}_proxy`]: proxy.url });
    await assert.rejects(listAt(`${scheme}://store.invalid`), {
      message: new RegExp(`^(?!.*secret)s3://b/: .* 403.*, through the proxy ${proxy.host}$`),
    });
  });
}

test('an invalid proxy URL fails the request, without its password', async (t) => {
  setProxyVariables(t, { HTTPS_PROXY: 'http://me:secret/#@proxy.invalid' });
  await assert.rejects(listAt('https://store.invalid'), { message: /^(?!.*secret).*Invalid proxy URL/ });
});

test('the error for a malformed proxy password says how to write it', async (t) => {
  const { host } = await startRefusingProxy(t);
  setProxyVariables(t, { HTTP_PROXY: `http://me:100%secret@${host}` });
  await assert.rejects(listAt(`http://${host}`), { message: /^(?!.*secret).*percent-encode/ });
});

test('a network error says which proxy variable was ignored, and the request stays direct', async (t) => {
  let connections = 0;
  const store = createServer().on('connection', (socket) => {
    connections += 1;
    socket.destroy();
  });
  await once(store.listen(0, '127.0.0.1'), 'listening');
  t.after(() => store.close());
  const endpoint = `https://127.0.0.1:${(store.address() as AddressInfo).port}`;
  const { host, url } = await startRefusingProxy(t);
  for (const [variables, message] of [
    [{ HTTPS_PROXY: `me:secret@${host}` }, /^(?!.*secret).*\); HTTPS_PROXY was ignored: start it with http:\/\//],
    [{ https_proxy: `socks5://${host}` }, /\); https_proxy was ignored: start it with http:\/\//],
    [{ HTTP_PROXY: url }, /^(?!.*secret).*\); HTTP_PROXY was ignored: set HTTPS_PROXY for an https: endpoint$/],
    [{ ALL_PROXY: url }, /^(?!.*secret).*\); ALL_PROXY was ignored: set HTTPS_PROXY for an https: endpoint$/],
    [{ all_proxy: url, NO_PROXY: '127.0.0.1' }, /^(?!.*ignored)/],
    [{ HTTPS_PROXY: host, NO_PROXY: '127.0.0.1' }, /^(?!.*ignored)/],
  ] as const) {
    await t.test(Object.keys(variables).join(), async (inner) => {
      setProxyVariables(inner, variables);
      connections = 0;
      await assert.rejects(listAt(endpoint), { message });
      assert.notEqual(connections, 0);
    });
  }
});

test("a store's own error does not mention an ignored proxy variable", async (t) => {
  await using store = await startS3Store({ fault: () => ({ status: 403, code: 'AccessDenied' }) });
  setProxyVariables(t, { HTTP_PROXY: (await startRefusingProxy(t)).host });
  await assert.rejects(listAt(store.url), /\(AccessDenied\): HTTP 403$/);
});

for (const code of ['SecondLevelDomainForbidden', 'PathStyleDomainForbidden', 'InvalidPathAccess']) {
  test(`switches to virtual-hosted addressing after ${code}`, async (t) => {
    await using store = await startS3Store({
      fault: ({ headers }) => (headers.host === 'store.invalid' ? { status: 403, code } : null),
    });
    const seen = await useProxy(t, (url) =>
      url.replace('http://bucket.store.invalid', `${store.url}/bucket`).replace('http://store.invalid', store.url),
    );
    useS3Store('http://made-up.invalid');
    const endpoint = 'http://store.invalid';
    const destination = new S3Destination({ bucket: 'bucket', prefix: 'p/', endpoint, retryPolicy: NO_RETRIES });
    await destination.create('a', pieces(Buffer.from('content')));
    assert.equal((await contentOf(destination, 'a')).toString(), 'content');
    assert.deepEqual(await destination.list(''), ['a']);
    // The refusal of the first request, a HEAD, has no code.
    assert.equal(seen.filter((url) => url.startsWith('http://store.invalid/')).length, 2);
  });
}
