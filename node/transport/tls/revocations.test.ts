import 'reflect-metadata';
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { type JsonNameParams, Name, X509CrlGenerator } from '@peculiar/x509';
import { makeCa } from '../testing/certificates.ts';
import { type Certificate, checkChain, type Matching, parseRevocations } from './revocations.ts';

// As with OpenSSL's usual configuration, each CA counts from the same serial number.
const root = await makeCa('root', undefined, '1000');
const intermediate = await makeCa('Issuing CA, O=Example', root, '1000');
const chainOf = async (serial: string): Promise<Certificate[]> =>
  [await makeCa('leaf', intermediate, serial), intermediate, root].map(({ pem }) => new X509Certificate(pem));
const chains = [await chainOf('1000'), await chainOf('1001')];

async function listOf(issuer: string | JsonNameParams, serialNumber: string): Promise<string> {
  const { rawData } = await X509CrlGenerator.create({
    issuer: new Name(issuer),
    signingKey: root.keys.privateKey,
    signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
    entries: [{ serialNumber }],
  });
  return `-----BEGIN X509 CRL-----\n${Buffer.from(rawData).toString('base64')}\n-----END X509 CRL-----\n`;
}

const verdicts = (file: string, matching: Matching = 'IssuerAndSerial', judged = chains): string[] =>
  judged.map((chain) => checkChain(parseRevocations(Buffer.from(file)), chain, matching).kind);

test('a list revokes only the certificates of its own issuer, at any depth', async () => {
  assert.deepEqual(verdicts(await listOf(intermediate.certificate.subject, '1000')), ['Revoked', 'NotListed']);
  assert.deepEqual(verdicts(await listOf('CN=root', '1000')), ['Revoked', 'Revoked']);
  assert.deepEqual(verdicts(await listOf('CN=other', '1000')), ['OtherIssuer', 'NotListed']);
});

test("etcd's rule ignores the issuer", async () => {
  assert.deepEqual(verdicts(await listOf('CN=other', '1000'), 'Serial'), ['Revoked', 'Revoked']);
});

test('a root is not revoked with the certificate that shares its serial number', async () => {
  const chain = [await makeCa('leaf', root, '1001'), root].map(({ pem }) => new X509Certificate(pem));
  assert.deepEqual(verdicts(await listOf('CN=root', '1000'), 'IssuerAndSerial', [chain]), ['NotListed']);
});

test("a list applies however it encodes its issuer's name", async () => {
  for (const type of ['utf8String', 'printableString', 'bmpString']) {
    const issuer = [{ O: [{ [type]: 'EXAMPLE' }] }, { CN: [{ [type]: 'issuing  ca ' }] }];
    assert.deepEqual(verdicts(await listOf(issuer, '1001')), ['NotListed', 'Revoked'], type);
  }
});

test('a listed certificate whose issuer is unreadable counts as revoked', async () => {
  const chain = [{ serialNumber: '1000', raw: Buffer.from('3080', 'hex') }];
  assert.deepEqual(verdicts(await listOf('CN=other', '1000'), 'IssuerAndSerial', [chain]), ['Revoked']);
});

test('every list of a file applies, and a file that ends within its second list is unusable', async () => {
  const file = (await listOf('CN=other', '1001')) + (await listOf(intermediate.certificate.subject, '1001'));
  assert.deepEqual(verdicts(file), ['NotListed', 'Revoked']);
  assert.throws(() => verdicts(file.slice(0, -60)), /not a certificate revocation list/);
});
