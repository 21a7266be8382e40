import assert from 'node:assert/strict';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ConfigError } from '../../platform/process/configuration.ts';
import { authToken } from '../config/auth-token-setting.ts';
import { SimpleTokens } from '../server/auth/user-tokens.ts';
import { ecPairs, edPair, otherRsaPair, rsaPair } from '../server/testing/foreign-jwt.ts';
import { type AuthState, NO_AUTH } from '../store/commands/auth-state.ts';
import { authTokens } from './auth-tokens.ts';

const directory = mkdtempSync(join(tmpdir(), 'quorate-keys-'));
after(() => rmSync(directory, { recursive: true }));

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}
const pkcs8 = (name: string, key: KeyObject): string =>
  file(name, key.export({ type: 'pkcs8', format: 'pem' }) as string);
const spki = (name: string, key: KeyObject): string =>
  file(name, key.export({ type: 'spki', format: 'pem' }) as string);

const rsa = { priv: pkcs8('rsa.key', rsaPair.privateKey), pub: spki('rsa.pub', rsaPair.publicKey) };
const other = spki('other.pub', otherRsaPair.publicKey);
const ec = { priv: pkcs8('ec.key', ecPairs.ES256.privateKey), pub: spki('ec.pub', ecPairs.ES256.publicKey) };
const ed = { priv: pkcs8('ed.key', edPair.privateKey), pub: spki('ed.pub', edPair.publicKey) };
const secret = file('secret', Buffer.alloc(32, 'x'));

const tokensOf = (text: string): ReturnType<typeof authTokens> => authTokens(authToken.parse(text));
const user = { name: 'u', passwordHash: null, roles: [], changedAt: 2 };
const state: AuthState = { ...NO_AUTH, revision: 2, users: [user] };

test('keys are loaded from the file formats that other tools write', () => {
  assert.ok(tokensOf('simple') instanceof SimpleTokens);
  const pkcs1 = file('rsa1.key', rsaPair.privateKey.export({ type: 'pkcs1', format: 'pem' }));
  const pkcs1Pub = file('rsa1.pub', rsaPair.publicKey.export({ type: 'pkcs1', format: 'pem' }));
  const sec1 = file('ec1.key', ecPairs.ES256.privateKey.export({ type: 'sec1', format: 'pem' }));
  const given: readonly [issuer: string, verifier: string][] = [
    [`RS256,priv-key=${rsa.priv}`, `RS256,pub-key=${rsa.pub}`],
    [`PS384,priv-key=${pkcs1},pub-key=${rsa.pub}`, `PS384,pub-key=${pkcs1Pub}`],
    [`ES256,priv-key=${sec1}`, `ES256,pub-key=${ec.pub}`],
    [`EdDSA,priv-key=${ed.priv},pub-key=${ed.pub}`, `EdDSA,pub-key=${ed.pub}`],
    [`HS256,priv-key=${secret}`, `HS256,priv-key=${secret}`],
  ];
  for (const [issuer, verifier] of given) {
    const token = tokensOf(`jwt,ttl=1m,sign-method=${issuer}`).issue(state, user, 0);
    assert.equal(tokensOf(`jwt,sign-method=${verifier}`).userOf(state, token!, 59_999, true), user);
    assert.throws(() => tokensOf(`jwt,sign-method=${verifier}`).userOf(state, token!, 60_000, true), {
      code: 'unauthenticated',
    });
  }
  assert.equal(tokensOf(`jwt,sign-method=RS256,pub-key=${rsa.pub}`).issue(state, user, 0), null);
});

test('an unusable key file is reported in one line', () => {
  const small = pkcs8('small.key', generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey);
  const pss = pkcs8('pss.key', generateKeyPairSync('rsa-pss', { modulusLength: 2048 }).privateKey);
  const empty = file('empty', '');
  const text = file('text', 'hello\n');
  const sealed = rsaPair.privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'p' });
  const cases: readonly [options: string, message: string][] = [
    [`RS256,priv-key=${directory}/no`, `cannot read priv-key ${directory}/no (no such file or directory`],
    [`RS256,pub-key=${directory}`, `cannot read pub-key ${directory} (it is a directory`],
    [
      `RS256,priv-key=${text}`,
      `RS256 requires priv-key to be an RSA key of at least 2048 bits in PEM format, but ${text} is not`,
    ],
    [
      `RS256,pub-key=${empty}`,
      `RS256 requires pub-key to be an RSA key of at least 2048 bits in PEM format, but ${empty} is not (it contains neither a public key`,
    ],
    [`RS256,pub-key=${rsa.priv}`, `but ${rsa.priv} is not (it contains a private key)`],
    [`RS256,priv-key=${rsa.pub}`, `but ${rsa.pub} is not (it contains no PEM private key)`],
    [`RS256,priv-key=${file('sealed', sealed)}`, `but ${directory}/sealed is not (it is encrypted: use a key`],
    [`RS256,priv-key=${small}`, `but ${small} is not`],
    [`PS256,priv-key=${pss}`, `but ${pss} is not`],
    [`RS512,priv-key=${ec.priv}`, `RS512 requires priv-key to be an RSA key`],
    [
      `ES256,pub-key=${rsa.pub}`,
      `ES256 requires pub-key to be an EC key on the curve P-256 in PEM format, but ${rsa.pub} is not`,
    ],
    [`ES384,priv-key=${ec.priv}`, 'ES384 requires priv-key to be an EC key on the curve P-384'],
    [`EdDSA,priv-key=${ec.priv}`, 'EdDSA requires priv-key to be an Ed25519 key'],
    [`RS256,priv-key=${rsa.priv},pub-key=${other}`, `${other} is not the public key of ${rsa.priv}`],
    [`HS256,priv-key=${empty}`, `HS256 requires priv-key to be a secret of at least 32 bytes, but ${empty} is not`],
    [`HS384,priv-key=${secret}`, 'HS384 requires priv-key to be a secret of at least 48 bytes'],
    [`HS256,priv-key=${rsa.pub}`, 'it is a PEM file, not a shared secret'],
  ];
  for (const [options, message] of cases) {
    assert.throws(
      () => tokensOf(`jwt,sign-method=${options}`),
      (error: unknown) => {
        assert.ok(error instanceof ConfigError, String(error));
        assert.ok(error.message.startsWith('--auth-token: ') && error.message.includes(message), error.message);
        assert.ok(!error.message.includes('\n'));
        return true;
      },
      options,
    );
  }
});
