import 'reflect-metadata';
import assert from 'node:assert/strict';
import type { webcrypto } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import test from 'node:test';
import { X509CrlGenerator } from '@peculiar/x509';
import { damagedBytes } from '../../../test/damaged-bytes.ts';
import fc from '../../../test/fast-check.ts';
import { temporaryDirectory } from '../../../test/harness/temporary-directory.ts';
import { TlsFileError } from './pem-files.ts';
import { RevocationList } from './revocation-list.ts';

const REVOKED = ['01', '7fee', '0123456789abcdef0123456789abcdef'];
const date = new Date(0);
const { privateKey } = (await crypto.subtle.generateKey({ name: 'Ed25519' }, false, [
  'sign',
])) as unknown as webcrypto.CryptoKeyPair;
const valid = await X509CrlGenerator.create({
  issuer: 'CN=ca',
  thisUpdate: date,
  nextUpdate: date,
  signingAlgorithm: { name: 'Ed25519' },
  signingKey: privateKey,
  entries: REVOKED.map((serialNumber) => ({ serialNumber, revocationDate: date })),
});
const der = Buffer.from(valid.rawData);
const pemOf = (bytes: Buffer): Buffer =>
  Buffer.from(`-----BEGIN X509 CRL-----\n${bytes.toString('base64')}\n-----END X509 CRL-----\n`);
const chainOf = (serialNumber: string) => [{ serialNumber, raw: Buffer.alloc(0) }];

test('a malformed revocation list loads, or is refused with an error that names the file', async () => {
  await using directory = await temporaryDirectory();
  const path = join(directory.path, 'list.crl');
  const outcomes = new Set<string>();
  const files = fc.oneof(damagedBytes(der), damagedBytes(der).map(pemOf), damagedBytes(pemOf(der)), fc.uint8Array());
  const property = fc.property(files, (bytes) => {
    writeFileSync(path, bytes);
    try {
      new RevocationList(path, 'Serial', () => {}).findRevoked(chainOf('01'));
      outcomes.add('loaded');
    } catch (error) {
      assert.ok(error instanceof TlsFileError && error.message.includes(path), String(error));
      outcomes.add('refused');
    }
  });
  await fc.assert(property, { numRuns: 1000 });
  assert.equal(outcomes.size, 2);
});

test('a list in PEM can be UTF-16 with a byte order mark', async () => {
  await using directory = await temporaryDirectory();
  const path = join(directory.path, 'list.crl');
  writeFileSync(path, `\ufeff${pemOf(der).toString().replaceAll('\n', '\r\n')}`, 'utf16le');
  assert.match(new RevocationList(path, 'Serial', () => {}).findRevoked(chainOf('01')) ?? 'admitted', /is revoked/);
});

test('a partly written list never admits a revoked certificate', async () => {
  await using directory = await temporaryDirectory();
  const path = join(directory.path, 'list.crl');
  for (const whole of [der, pemOf(der)]) {
    writeFileSync(path, whole);
    const list = new RevocationList(path, 'Serial', () => {});
    const admit = (serialNumber: string) => list.admit(new Socket(), chainOf(serialNumber));
    assert.equal(admit('02'), null);
    for (let length = 0; length <= whole.length; length += 1) {
      writeFileSync(path, whole.subarray(0, length));
      await list.refresh();
      for (const serial of REVOKED)
        assert.match(admit(serial) ?? 'admitted', length === whole.length ? /is revoked/ : /is revoked|cannot use/);
    }
  }
});
