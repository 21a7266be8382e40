import assert from 'node:assert/strict';
import { createSecretKey } from 'node:crypto';
import { test } from 'node:test';
import { type AuthState, NO_AUTH } from '../../store/commands/auth-state.ts';
import { jwt, signatureBy } from '../testing/foreign-jwt.ts';
import { SimpleTokens } from './user-tokens.ts';

const user = { name: 'u', passwordHash: 'one', roles: ['a'], changedAt: 3 };
const keyed = (letter: string): string => Buffer.alloc(32, letter).toString('base64');
const state: AuthState = { ...NO_AUTH, isEnabled: true, revision: 9, tokenKey: keyed('a'), users: [user] };
const invalid = { code: 'unauthenticated' };
const YEAR_MS = 365 * 86_400_000;

test('every member accepts a simple token, repeatedly and regardless of its clock', () => {
  const token = new SimpleTokens().issue(state, user, 0);
  const other = new SimpleTokens();
  for (const nowMs of [0, Date.now(), Date.now() + 20 * YEAR_MS]) assert.equal(other.userOf(state, token, nowMs), user);
});

test('a short-lived token expires after five minutes, even if it is in use', () => {
  const token = new SimpleTokens().issue(state, user, 1000, true);
  const other = new SimpleTokens();
  assert.equal(other.userOf(state, token, 300_999), user);
  assert.throws(() => other.userOf(state, token, 301_000), invalid);
});

test('a token from release 0.1.0 is valid until its expiry', () => {
  const by = signatureBy('HS256', createSecretKey(state.tokenKey, 'base64'));
  const token = jwt({ alg: 'HS256', typ: 'JWT' }, { username: 'u', revision: 3, exp: 300 }, by);
  const tokens = new SimpleTokens();
  assert.equal(tokens.userOf(state, token, 299_999), user);
  assert.throws(() => tokens.userOf(state, token, 300_000), invalid);
});

test('granting or revoking a role does not invalidate a token', () => {
  const tokens = new SimpleTokens();
  const token = tokens.issue(state, user, 0);
  const changed = { ...user, roles: [], changedAt: 9 };
  assert.equal(tokens.userOf({ ...state, users: [changed] }, token, 0), changed);
});

test('a password change, user deletion or re-enabling authentication invalidates a token', () => {
  const tokens = new SimpleTokens();
  const token = tokens.issue(state, user, 0);
  assert.equal(tokens.userOf(state, token, 0), user);
  const withPassword = (passwordHash: string | null) => ({
    ...state,
    users: [{ ...user, passwordHash, changedAt: 9 }],
  });
  for (const changed of [withPassword('two'), withPassword(null), { ...state, users: [] }]) {
    assert.throws(() => tokens.userOf(changed, token, 0), invalid);
  }
  for (const tokenKey of [keyed('b'), '']) {
    assert.throws(() => tokens.userOf({ ...state, tokenKey }, token, 0), invalid);
  }
  assert.equal(tokens.userOf(state, token, 0), user);
});

test('with a TTL, a token expires on each member that has not seen it for that long', () => {
  const [busy, idle] = [new SimpleTokens(1000), new SimpleTokens(1000)];
  const token = busy.issue(state, user, 5000);
  const unused = busy.issue(state, user, 5001);
  assert.equal(idle.userOf(state, token, 5500), user);
  for (const nowMs of [5999, 6998, 7997]) assert.equal(busy.userOf(state, token, nowMs), user);
  assert.throws(() => busy.userOf(state, unused, 7997), invalid);
  assert.throws(() => idle.userOf(state, token, 6500), invalid);
  for (const nowMs of [8997, 8998, 20_000]) assert.throws(() => busy.userOf(state, token, nowMs), invalid);
});

test('a member whose clock is ahead accepts a token for as long as its issuer does', () => {
  const leadMs = 600_000;
  const ahead = new SimpleTokens(1000, () => leadMs);
  const [fresh, stale] = [5001, 5000].map((nowMs) => new SimpleTokens(1000).issue(state, user, nowMs));
  assert.equal(ahead.userOf(state, fresh!, 6000 + leadMs), user);
  assert.throws(() => ahead.userOf(state, stale!, 6000 + leadMs), invalid);
  assert.throws(() => ahead.userOf(state, fresh!, 7000 + leadMs), invalid);
});
