// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import dns from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import test from 'node:test';
import { issue, makeCa, makeTlsPaths } from '../testing/certificates.ts';
import { callerAddressProblem } from './certificate-names.ts';

const [PEER, OTHER] = ['127.0.9.1', '127.0.9.2'];

for (const name of ['m1.peers.test', '*.peers.test']) {
  test(`a caller that matched ${name} is accepted while DNS is down, until the name is deleted`, async (t) => {
    const files = makeTlsPaths(t);
    await issue(await makeCa('ca'), files, [name]);
    const certificate = new X509Certificate(await readFile(files.certPath));
    let code: string | null = null;
    const respond = (answer: unknown) => async () =>
      code === null ? answer : assert.fail(Object.assign(new Error(code), { code }));
    t.mock.method(dns, 'lookup', respond([{ address: PEER }]));
    t.mock.method(dns, 'lookupService', respond({ hostname: 'm1.peers.test' }));
    t.mock.method(dns.Resolver.prototype, 'reverse', respond(['m1.peers.test']));
    syncBuiltinESMExports();

    assert.equal(await callerAddressProblem(certificate, PEER), null);
    code = 'EAI_AGAIN';
    assert.equal(await callerAddressProblem(certificate, PEER), null);
    assert.match((await callerAddressProblem(certificate, OTHER))!, /a DNS lookup failed: EAI_AGAIN/);
    for (code of ['ENOTFOUND', 'EAI_AGAIN']) {
      assert.match(
        (await callerAddressProblem(certificate, PEER))!,
        /test, but the connection comes from 127\.0\.9\.1$/,
      );
    }
  });
}
