import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Warnings } from './warnings.ts';

function warningsFor(roles: string[], passwordHash: string | null, usesCertificate: boolean): string[] {
  const given: string[] = [];
  const users = [{ name: 'reader', roles, passwordHash, changedAt: 1 }];
  new Warnings((text) => void given.push(text)).users(
    { isEnabled: true, revision: 2, tokenKey: '', users, roles: [] },
    usesCertificate,
  );
  return given;
}

test('the user is warned if limited users of the source may log in with certificates', () => {
  assert.match(warningsFor(['read'], null, false).join(), /"reader".*--admin-certificates/);
  assert.equal(warningsFor(['read'], 'hash', true).length, 1);
  assert.deepEqual(warningsFor(['read'], 'hash', false), []);
  assert.deepEqual(warningsFor(['root'], null, true), []);
});

test('a write is reported once, and only if members would reject it by default', () => {
  const given: string[] = [];
  const warnings = new Warnings((text) => void given.push(text));
  const limitBytes = 1.5 * 2 ** 20;
  warnings.write(2, 128, limitBytes);
  assert.equal(given.length, 0);
  warnings.write(3, 129, limitBytes);
  for (const revision of [4, 5]) warnings.write(revision, 129, limitBytes + 1);
  assert.match(given.join('\n'), /^revision 3 .*--max-txn-operations.*\nrevision 4 .*--max-request-size.*$/);
});
