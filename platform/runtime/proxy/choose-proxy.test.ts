import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseProxy } from './choose-proxy.ts';

const CASES: readonly (readonly [noProxy: string, exempt: readonly string[], proxied: readonly string[]])[] = [
  ['*', ['corp.example', '10.0.0.9', '[fd00::9]'], []],
  ['corp.example', ['corp.example', 'a.b.corp.example:9000', 'corp.example.'], ['notcorp.example', 'corp.example.org']],
  ['.corp.example', ['corp.example', 'a.corp.example'], ['notcorp.example']],
  ['*.corp.example', ['a.corp.example'], ['corp.example']],
  ['corp.example:443', ['a.corp.example'], ['a.corp.example:8443', 'a.corp.example:43']],
  [' A.example, b.example c.example,', ['a.example', 'B.example', 'c.example'], ['d.example']],
  ['10.0.0.9:9000', ['10.0.0.9:9000'], ['10.0.0.9', '110.0.0.9:9000']],
  ['10.0.0.0/8', ['10.255.0.9:9000'], ['11.0.0.0', '10.example', '[fd00::9]']],
  ['10.0.0.1-10.0.0.9', ['10.0.0.1', '10.0.0.9'], ['10.0.0.10']],
  ['fd00::/8', ['[fd12::9]:9000'], ['[fe00::9]', '10.0.0.9']],
  ['fd00::09:443', ['[fd00::9:443]'], ['[fd00::9]']],
  ['[fd00::9]:9000', ['[fd00::9]:9000'], ['[fd00::9]']],
  [',.,10.0.0.0/,10.0.0.0/33,/8,10.0.0.9-10.0.0.1', [], ['10.0.0.9', 'corp.example']],
];

for (const [noProxy, exempt, proxied] of CASES) {
  test(`NO_PROXY=${noProxy}`, (t) => {
    t.mock.property(process, 'env', { NO_PROXY: noProxy, HTTPS_PROXY: 'http://proxy' });
    const found = [...exempt, ...proxied].filter(
      (host) => chooseProxy(new URL(`https://${host}`), ['HTTPS_PROXY']) === null,
    );
    assert.deepEqual(found, exempt);
  });
}

test("only the caller's variables count, in the caller's order", (t) => {
  t.mock.property(process, 'env', { A: '', B: 'http://b', C: 'http://c', no_proxy: 'other', NO_PROXY: 'host' });
  const url = new URL('https://host');
  assert.equal(chooseProxy(url, ['A', 'C', 'B']), 'http://c');
  assert.equal(chooseProxy(url, ['A']), null);
  assert.equal(chooseProxy(url, ['B'], ['NO_PROXY', 'no_proxy']), null);
});
