import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { createClient } from '../client.ts';
import { eventStream, FakeMember, inTurn, json, type Responder } from '../testing/fake-member.ts';

const HTML = '<html>Sign in</html>';

function htmlWith(headers: Record<string, string>): Responder {
  return (response) => response.writeHead(200, headers).end(HTML);
}

function fetchHtml(body: string): typeof fetch {
  return async () => new Response(body, { headers: { 'content-type': 'text/html' } });
}

const webPage = htmlWith({ 'content-type': 'Text/HTML; charset=utf-8' });

test('no read returns a web page as its result, or waits for the page to go away', async () => {
  await using proxy = await FakeMember.start(webPage);
  const client = createClient({ endpoints: [proxy.url] });
  const calls = [
    () => client.get('a'),
    () => client.update('a', () => assert.fail('the page is not a value')),
    () => client.snapshot(),
    () => client.log(1),
  ];
  for (const call of calls) await assert.rejects(call, { code: 'invalid_answer', message: /returned a web page/ });
  assert.equal(proxy.asked.length, calls.length);
});

test('a read fails over from a web page to a member, whose value may be HTML', async (t) => {
  await using proxy = await FakeMember.start(webPage);
  const api = await startTestApi(t);
  await api.put('/v1/kv/a', '<html>Stored</html>', { 'content-type': 'text/html' });
  assert.equal((await createClient({ endpoints: [proxy.url, api.url] }).get('a'))?.value, '<html>Stored</html>');
});

test("a proxy may change a value's type, or remove the member's headers", async () => {
  for (const headers of [
    { 'content-type': 'text/html', 'x-quorate-version': '1' },
    { 'content-type': 'application/octet-stream' },
    { 'content-type': 'text/plain', etag: 'W/"81-gzip"' },
  ]) {
    await using proxy = await FakeMember.start(htmlWith(headers));
    assert.equal((await createClient({ endpoints: [proxy.url] }).get('a'))?.value, HTML);
  }
});

test("a web server's file is not a value, although it has an ETag", async () => {
  for (const headers of [
    {},
    { 'content-type': 'text/html', etag: '"81"' },
    { 'content-type': 'application/json', etag: '"65012345-18"' },
    { 'content-type': 'application/json', etag: 'W/"18-vyGp6PvFo4RvsFtPoIWeCReyIC8"' },
  ]) {
    await using proxy = await FakeMember.start(htmlWith(headers));
    await assert.rejects(createClient({ endpoints: [proxy.url] }).get('a'), { code: 'invalid_answer' });
  }
});

test("a write and a watch fail over from a proxy's JSON to a member", async (t) => {
  await using proxy = await FakeMember.start(json(200, { status: 'maintenance', revision: 'v7' }));
  const { url } = await startTestApi(t);
  const connect = () => createClient({ endpoints: [proxy.url, url] });
  assert.equal((await connect().put('a', '1', { ifAbsent: true })).revision, 2);
  const watch = connect().watch({ key: 'a' });
  assert.equal(await watch.start(), 3);
  await watch.close();
});

test('a started watch outlasts a maintenance page', async () => {
  const progressAt = (revision: number) => eventStream([['progress', { revision }]], 'end');
  await using proxy = await FakeMember.start(inTurn(progressAt(5), webPage, webPage, progressAt(9)));
  const batches = createClient({ endpoints: [proxy.url] })
    .watch({ key: 'a', progress: true })
    [Symbol.asyncIterator]();
  assert.equal((await batches.next()).value?.revision, 9);
  await batches.return();
});

test('a new watch retries a web page until its timeout, as in any other outage', async () => {
  await using proxy = await FakeMember.start(inTurn(webPage, eventStream([['progress', { revision: 5 }]], 'end')));
  const endpoints = [proxy.url];
  const watch = createClient({ endpoints }).watch({ key: 'a' });
  assert.equal(await watch.start(), 6);
  await watch.close();

  const blocked = createClient({ endpoints, fetch: fetchHtml(HTML), timeoutMs: 100 });
  await assert.rejects(blocked.watch({ key: 'a' }).start(), { code: 'invalid_answer' });
});

test('a JSON call names a web page in its error, and accepts JSON that is labeled as HTML', async () => {
  const put = (body: string) =>
    createClient({ endpoints: ['http://127.0.0.1:1'], fetch: fetchHtml(body), timeoutMs: 100 }).put('a', 'b');
  await assert.rejects(put(HTML), { code: 'invalid_answer', message: /returned a web page/ });
  assert.equal((await put('{"revision":2}')).revision, 2);
});

test("a proxy's HTTP 413 points to the proxy's size limit", async () => {
  const fetch = async () =>
    new Response('<h1>Too large</h1>', { status: 413, headers: { 'content-type': 'text/html' } });
  await assert.rejects(createClient({ endpoints: ['http://127.0.0.1:1'], fetch }).put('a', 'b'), {
    code: 'invalid_answer',
    status: 413,
    message: /raise the request size limit of the proxy/,
  });
});
