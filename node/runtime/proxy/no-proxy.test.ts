import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isExemptFromProxy } from './no-proxy.ts';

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
  test(`NO_PROXY=${noProxy}`, () => {
    const found = [...exempt, ...proxied].filter((host) => isExemptFromProxy(new URL(`https://${host}`), noProxy));
    assert.deepEqual(found, exempt);
  });
}
