import assert from 'node:assert/strict';
import { createSecretKey, generateKeyPairSync } from 'node:crypto';
import test from 'node:test';
import { jwtMethods } from './jwt-method.ts';

test('an HMAC secret must be at least as long as the hash', () => {
  const fits = (bytes: number): boolean => jwtMethods.HS256.fits(createSecretKey(Buffer.alloc(bytes)));
  assert.deepEqual([fits(31), fits(32)], [false, true]);
});

test('an RSA method accepts neither a short key nor a key of another type', () => {
  const keys = [
    generateKeyPairSync('rsa', { modulusLength: 2048 }),
    generateKeyPairSync('rsa', { modulusLength: 1024 }),
    generateKeyPairSync('rsa-pss', { modulusLength: 2048 }),
  ];
  assert.deepEqual(
    keys.map(({ publicKey }) => jwtMethods.RS256.fits(publicKey)),
    [true, false, false],
  );
});
