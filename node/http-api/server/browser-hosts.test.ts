import assert from 'node:assert/strict';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import os from 'node:os';
import { test } from 'node:test';
import { restrictBrowserHosts } from './browser-hosts.ts';

const browsers = [
  { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0' },
  { 'user-agent': 'Mozilla/5.0 (Macintosh) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.0 Safari/605.1.15' },
  { origin: 'http://page.example.com' },
];

function isServed(headers: IncomingHttpHeaders, allowedNames = ['dev.example.com'], url = '/v1/kv/k'): boolean {
  let wasCalled = false;
  const response = { writeHead: () => {}, end: () => {} } as unknown as ServerResponse;
  const access = {
    allowedNames,
    howToAllow: () => 'allow it',
    advertisedUrls: ['http://m1.example.net:2379'],
    appliesTo: () => true,
  };
  restrictBrowserHosts(access, () => (wasCalled = true))({ headers, url } as IncomingMessage, response);
  return wasCalled;
}

test('a browser may use only addresses, local names and allowed names', () => {
  const safe = [
    '127.0.0.1:2379',
    '[::1]:2379',
    'localhost',
    'db:80',
    'host.docker.internal:2379',
    'DEV.example.com.:1',
    'm1.example.net:2379',
    'store.default.svc:2379',
  ];
  const rebindable = [
    'page.example.com:2379',
    'page.example.com.',
    'localhost.page.example.com',
    '127.0.0.1.example.com',
    'a.contest',
    'store.svc.example.com',
  ];
  for (const browser of browsers) {
    for (const host of safe) assert.equal(isServed({ ...browser, host }), true, host);
    for (const host of rebindable) {
      assert.equal(isServed({ ...browser, host }), false, host);
      assert.equal(isServed({ ...browser, host }, []), false, host);
      assert.equal(isServed({ ...browser, host }, ['*']), true, host);
    }
  }
});

test("a browser may use a private network's names, and the machine's own name", (t) => {
  t.mock.method(os, 'hostname', () => 'Box.example.org');
  for (const host of ['box.lan:2379', 'box.home', 'db.eu.corp', 'app.example', 'box.example.org:2379'])
    assert.equal(isServed({ ...browsers[0], host }), true, host);
  for (const host of ['box.land', 'box.lan.example.org', 'page.box.example.org', 'example.org'])
    assert.equal(isServed({ ...browsers[0], host }), false, host);
});

test('a monitor that poses as a browser may use any name, but only for health checks', () => {
  const headers = { ...browsers[0], host: 'store.example.com' };
  for (const url of ['/health', '/livez', '/readyz?verbose', '/readyz/linearizable_read'])
    assert.equal(isServed(headers, [], url), true, url);
  for (const url of ['/readyz/../v1/kv/k', '/v1/kv/health', '/v1/status?/readyz', '/metrics'])
    assert.equal(isServed(headers, [], url), false, url);
});

test('a WebSocket may use any name, unless a page opens it without TLS', () => {
  const handshake = { host: 'store.example.com', upgrade: 'WebSocket', origin: 'http://store.example.com' };
  assert.equal(isServed(handshake), true, 'a program');
  assert.equal(isServed({ ...handshake, ...browsers[0] }), false, 'a rebound page');
  assert.equal(isServed({ ...handshake, 'user-agent': 'kiosk', 'accept-language': 'en' }), false, 'an unusual browser');
  const ofHttpsPage = { ...handshake, ...browsers[0], origin: 'https://store.example.com' };
  assert.equal(isServed(ofHttpsPage), true, 'an HTTPS page');
  assert.equal(isServed({ ...ofHttpsPage, upgrade: undefined }), false, 'a fetch of mixed content');
});

test('a browser may use any name behind a proxy that serves HTTPS', () => {
  assert.equal(isServed({ ...browsers[0], host: 'store.example.com', 'sec-fetch-site': 'same-origin' }), true);
});

test('other programs may use any name', () => {
  const powerShell = 'Mozilla/5.0 (Windows NT 10.0; Microsoft Windows 10.0.22631; en-US) PowerShell/7.4.1';
  for (const agent of [undefined, 'curl/8.5.0', 'node', powerShell])
    assert.equal(isServed({ host: 'page.example.com', 'user-agent': agent }), true, agent);
});
