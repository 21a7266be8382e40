/** `deferRejection` sets Node's private field `_rejectUnauthorized`. These tests notice if a Node.js update ignores it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect, createServer } from 'node:tls';
import { issueChain, type Pems, validChains } from '../testing/certificate-cases.ts';
import { makeTlsPaths } from '../testing/certificates.ts';
import { ReloadingTls } from './tls.ts';

// OpenSSL could not tell apart two trusted CAs with the same subject.
const [ca, leaf] = validChains['an ordinary certificate'];
const ordinary = await issueChain([{ ...ca, subject: 'CN=ordinary' }, { ...leaf }]);
const onlyGo = await issueChain(validChains['the extended usage "any"']);
const foreign = await issueChain(validChains['an ordinary certificate']);
const policy = { requireClientCert: true, verifyServer: true, verifyCallerAddress: false, protocol: {} };

/** The names of the clients that reach the server's listener. */
async function servedClients(t: TestContext, hasField: boolean, maxVersion: 'TLSv1.2' | 'TLSv1.3'): Promise<string[]> {
  const trusted = [ordinary.ca, onlyGo.ca];
  const served: string[] = [];
  let caller = '';
  const server = createServer(
    { ...ordinary, ca: trusted, maxVersion, requestCert: true, rejectUnauthorized: true },
    (socket) => {
      served.push(caller);
      socket.end();
    },
  );
  const paths = makeTlsPaths(t);
  writeFileSync(paths.certPath, ordinary.cert);
  writeFileSync(paths.keyPath, ordinary.key);
  writeFileSync(paths.caPath, trusted.join('\n'));
  new ReloadingTls(paths, () => {}, { policy: { ...policy, allowed: null } }).screen(server, false);
  if (!hasField) server.removeAllListeners('keylog');
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  const { port } = server.address() as AddressInfo;
  for (const [name, own] of Object.entries<Partial<Pems>>({ ordinary, onlyGo, foreign, anonymous: {} })) {
    caller = name;
    const socket = connect({ ...own, ca: ordinary.ca, host: '127.0.0.1', port, servername: 'localhost' });
    await socket.toArray().catch(() => undefined);
  }
  return served;
}

for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
  test(`with ${version}, Node leaves a certificate that OpenSSL rejects to the verifier`, async (t) => {
    assert.deepEqual(await servedClients(t, true, version), ['ordinary', 'onlyGo']);
  });

  test(`with ${version} and without the private field, only OpenSSL's approval admits a client`, async (t) => {
    assert.deepEqual(await servedClients(t, false, version), ['ordinary']);
  });
}
