/** Tests that the current operator renews and rotates the certificates that the last release's operator issued. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { type Certificates, freshCertificates } from '../../operator/certificates/rotation.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { releasedTree } from './released-tree.ts';

const DAY_MS = 24 * 60 * 60_000;
const startMs = Date.now();
const requestOn = (day: number) => ({ commonName: 'db', hosts: ['*.db.svc', '::1'], nowMs: startMs + day * DAY_MS });

function trusts({ certificate: verifier }: Certificates, { certificate: peer }: Certificates): boolean {
  const leaf = new X509Certificate(peer['tls.crt']);
  const cas = verifier['ca.crt'].split(/(?=-----BEGIN)/).map((pem) => new X509Certificate(pem));
  return cas.some((ca) => leaf.checkIssued(ca) && leaf.verify(ca.publicKey));
}

test(`the CA and the certificate of ${lastRelease.version} rotate without a break in trust`, async () => {
  const file = pathToFileURL(join(await releasedTree(lastRelease), 'operator/certificates/rotation.ts'));
  const released = (await import(file.href)) as { freshCertificates: typeof freshCertificates };
  const first = await released.freshCertificates(requestOn(0), { ca: null, certificate: null });

  let current = await freshCertificates(requestOn(1), first);
  assert.deepEqual([current.isCaChanged, current.isCertificateChanged], [false, false]);
  for (let day = 20; day < 6 * 365; day += 20) {
    const next = await freshCertificates(requestOn(day), current);
    assert.ok(trusts(current, next) && trusts(next, current), `day ${day}`);
    assert.ok(next.notAfterMs > requestOn(day).nowMs, `day ${day}`);
    current = next;
  }
  assert.equal(trusts(first, current), false);
});
