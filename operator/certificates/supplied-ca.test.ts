import 'reflect-metadata';
import assert from 'node:assert/strict';
import { KeyObject } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { connect, createServer } from 'node:tls';
import { BasicConstraintsExtension, SubjectKeyIdentifierExtension, X509CertificateGenerator } from '@peculiar/x509';
import { dueCertificates, findCaProblem, freshCertificates } from './rotation.ts';

const rsa = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256', modulusLength: 2048, publicExponent: Uint8Array.of(1, 0, 1) };
const ecdsa = { name: 'ECDSA', hash: 'SHA-384', namedCurve: 'P-384' };

for (const [signingAlgorithm, type] of [
  [rsa, 'pkcs1'],
  [ecdsa, 'sec1'],
] as const) {
  test(`a CA with a ${type} key, a BOM and CRLF signs a certificate that is then current`, async () => {
    const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
    const extensions = [new BasicConstraintsExtension(true), new SubjectKeyIdentifierExtension('0102')];
    const root = await X509CertificateGenerator.createSelfSigned({
      name: 'CN=own',
      keys,
      signingAlgorithm,
      extensions,
    });
    const saved = (pem: string): string => `\uFEFF${pem.trim().replaceAll('\n', '\r\n')}`;
    const key = KeyObject.from(keys.privateKey).export({ type, format: 'pem' });
    const ca = { 'ca.crt': saved(root.toString('pem')), 'ca.key': saved(key) };
    const request = { commonName: 'db', hosts: ['db'], nowMs: Date.now() };
    assert.equal(findCaProblem(ca, request.nowMs), null);
    const { certificate } = await freshCertificates(request, { ca, certificate: null, isCaReadOnly: true });
    assert.deepEqual(dueCertificates(request, { ca, certificate, isCaReadOnly: true }), {
      isCaChanged: false,
      isCertificateChanged: false,
    });
  });
}

test("TLS accepts the certificate of a CA that has the members' subject and no key ID", async (t) => {
  const signingAlgorithm = { name: 'ECDSA', hash: 'SHA-256', namedCurve: 'P-256' };
  const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
  const extensions = [new BasicConstraintsExtension(true)];
  const root = await X509CertificateGenerator.createSelfSigned({
    name: 'CN=quorate',
    keys,
    signingAlgorithm,
    extensions,
  });
  const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
  const ca = { 'ca.crt': `${root.toString('pem')}\n`, 'ca.key': key };
  const request = { commonName: 'db', hosts: ['127.0.0.1'], nowMs: Date.now() };
  const { certificate } = await freshCertificates(request, { ca, certificate: null, isCaReadOnly: true });
  const server = createServer({ cert: certificate['tls.crt'], key: certificate['tls.key'] }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1', { ca: certificate['ca.crt'] });
  t.after(() => socket.destroy());
  await once(socket, 'secureConnect');
});
