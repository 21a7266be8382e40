// @test {"suite": "core"}

/** A member checks each renewed certificate. It must never refuse one of the operator's. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../node/config/parse-config.ts';
import { loadTls } from '../../node/startup/tls-files.ts';
import { makeTlsPaths, replaceFile } from '../../node/transport/testing/certificates.ts';
import { type CurrentCertificates, freshCertificates } from '../../operator/certificates/rotation.ts';

const MONTH_MS = 30 * 86_400_000;
const HOST = 'db-0.db-peers.default.svc';

test("a member follows the operator's renewals, a CA rotation, and the loss of either Secret", async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.parse('2027-01-01') });
  const paths = makeTlsPaths(t);
  const cas = new Set<string>();
  const reconcile = async (current: CurrentCertificates) => {
    const request = { commonName: 'db', hosts: ['*.db-peers.default.svc'], nowMs: Date.now() };
    const next = await freshCertificates(request, current);
    replaceFile(paths.certPath, next.certificate['tls.crt']);
    replaceFile(paths.keyPath, next.certificate['tls.key']);
    replaceFile(paths.caPath, next.certificate['ca.crt']);
    cas.add(next.ca['ca.crt']);
    return next;
  };
  let secrets = await reconcile({ ca: null, certificate: null });
  const flags = { 'peer-tls-cert': paths.certPath, 'peer-tls-key': paths.keyPath, 'peer-tls-ca': paths.caPath };
  const events = new Set<string>();
  const { peerTls } = await loadTls(
    parseConfig(flags, {}, () => ''),
    (_level, event) => events.add(event),
    {
      advertisePeer: `${HOST}:2380`,
      advertiseClientUrl: `http://${HOST}:2379`,
    },
  )();
  const losses = [{ ca: null }, {}, {}, {}, { certificate: null }, { ca: null, certificate: null }];
  for (const lost of [...Array<object>(56).fill({}), ...losses]) {
    t.mock.timers.tick(MONTH_MS);
    secrets = await reconcile({ ...secrets, ...lost });
    await peerTls!.poll();
    assert.equal(peerTls!.notAfterMs, secrets.notAfterMs);
  }
  assert.deepEqual([cas.size, [...events]], [4, ['tls_files_reloaded']]);
});
