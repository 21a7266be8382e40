// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { startHttpServer } from '../../http-api/server/http-server.ts';
import { invalidChains, issueChain, type Pems, unloadableChains, validChains } from '../testing/certificate-cases.ts';
import { makeCa, makeTlsPaths, writeCrl } from '../testing/certificates.ts';
import { certificatesIn } from './pem-certificates.ts';
import { RevocationList } from './revocation-list.ts';
import { ReloadingTls } from './tls.ts';
import type { TlsPolicy } from './tls-policy.ts';
import { TrustedCas } from './x509/verify-chain.ts';

const ordinary = await issueChain(validChains['an ordinary certificate']);
const parsed = (pem: string) => certificatesIn(Buffer.from(pem)).map(({ certificate }) => certificate);
const ACCEPTED = 'authorized: true, server name: localhost';

type Rules = Partial<TlsPolicy> & { readonly revoked?: RevocationList };

function load(t: TestContext, { cert, key }: Pems, ca: string, { revoked, ...policy }: Rules = {}): ReloadingTls {
  const paths = makeTlsPaths(t);
  writeFileSync(paths.certPath, cert);
  writeFileSync(paths.keyPath, key);
  writeFileSync(paths.caPath, ca);
  const defaults = {
    requireClientCert: true,
    verifyServer: true,
    verifyCallerAddress: false,
    protocol: {},
    allowed: null,
  };
  return new ReloadingTls(paths, () => {}, { policy: { ...defaults, ...policy }, revoked: revoked ?? null });
}

async function listen(t: TestContext, tls: ReloadingTls) {
  const server = tls.createServer({}, (socket) =>
    socket.resume().end(`authorized: ${socket.authorized}, server name: ${socket.servername}`),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return { server, target: { host: 'localhost', family: 4, port: (server.address() as AddressInfo).port } };
}

/** What a member that trusts `pems.ca` makes of the chain: first as its client's, and then as its server's. */
async function outcomes(t: TestContext, pems: Pems, policy: Rules = {}): Promise<string[]> {
  const [verifier, holder] = [load(t, ordinary, pems.ca, policy), load(t, pems, ordinary.ca)];
  const call = async (from: ReloadingTls, to: ReloadingTls): Promise<string> => {
    const { server, target } = await listen(t, to);
    const { promise, resolve } = Promise.withResolvers<string>();
    const socket = from.connect(target, () => socket.once('data', (data) => resolve(String(data))));
    socket.on('error', ({ message }) => resolve(message));
    server.on('tlsClientError', ({ message }) => resolve(message));
    return promise.finally(() => socket.destroy());
  };
  return [await call(holder, verifier), await call(verifier, holder)];
}

for (const [name, profiles] of Object.entries(validChains)) {
  test(`accepts ${name}, unless it is revoked or from another CA`, async (t) => {
    const pems = await issueChain(profiles);
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
      assert.deepEqual(await outcomes(t, pems, { protocol: { maxVersion } }), [ACCEPTED, ACCEPTED]);
    }
    const crlPath = makeTlsPaths(t).caPath;
    await writeCrl(crlPath, await makeCa('issuer'), [parsed(pems.cert).at(-1)!.serialNumber]);
    const revoked = new RevocationList(crlPath, 'Serial', () => {});
    for (const outcome of await outcomes(t, pems, { revoked })) assert.match(outcome, /is revoked/);
    for (const outcome of await outcomes(t, { ...pems, ca: ordinary.ca }))
      assert.match(outcome, /not issued by a trusted CA/);
  });
}

for (const [name, [reason, ...profiles]] of Object.entries(invalidChains)) {
  test(`rejects ${name}`, async (t) => {
    for (const outcome of await outcomes(t, await issueChain(profiles))) assert.match(outcome, reason);
  });
}

for (const [name, [reason, ...profiles]] of Object.entries(unloadableChains)) {
  test(`rejects ${name}`, async () => {
    const { ca, cert } = await issueChain(profiles);
    assert.match(new TrustedCas(parsed(ca)).chainProblem(parsed(cert), 'clientAuth', Date.now())!, reason);
  });
}

for (const name of ['an expired intermediate', 'a CA for another purpose']) {
  test(`rejects ${name} that is trusted without its root`, async (t) => {
    const [reason, root, intermediate] = invalidChains[name]!;
    const pems = await issueChain([root!, intermediate!, {}]);
    for (const outcome of await outcomes(t, { ...pems, ca: parsed(pems.cert)[1]!.toString() })) {
      assert.match(outcome, reason);
    }
  });
}

test('the search for a chain ends although many certificates sign each other', () => {
  const presented = parsed([ordinary.cert, ...Array<string>(40).fill(ordinary.ca)].join('\n'));
  assert.match(new TrustedCas([]).chainProblem(presented, 'clientAuth', Date.now())!, /not issued by a trusted CA/);
});

test('a client that offers an earlier session is verified again, and gets an alert without a certificate', async (t) => {
  const { ca, cert, key } = await issueChain(validChains['two intermediates']);
  const { target } = await listen(t, load(t, ordinary, ca));
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    let session: Buffer | undefined;
    const call = async (own: ConnectionOptions): Promise<string> => {
      const socket = connect({ ...target, ...own, servername: 'localhost', ca: ordinary.ca, maxVersion, session });
      socket.on('session', (issued) => {
        session = issued;
      });
      return (await socket.toArray()).join('');
    };
    assert.deepEqual([await call({ cert, key }), await call({ cert, key })], [ACCEPTED, ACCEPTED]);
    await assert.rejects(call({}), /alert/);
  }
});

test('the client port serves a request that arrives with the handshake only after verifying its sender', async (t) => {
  const valid = await issueChain(validChains['two intermediates']);
  const foreign = await issueChain(validChains['two intermediates']);
  const served: unknown[] = [];
  const serve = (socket: unknown): void => {
    served.push((socket as TLSSocket).getPeerCertificate().subject.CN);
    (socket as TLSSocket).destroy();
  };
  const server = await startHttpServer({
    api: { listener: ({ socket }) => serve(socket), endStreams: () => {} },
    http2: { accept: serve, close: () => {} },
    listen: { host: '127.0.0.1', port: 0 },
    tls: { files: load(t, ordinary, valid.ca), clientCertificates: 'Require', allowsPlaintext: true },
  });
  t.after(() => server.close(0));
  const target = { host: '127.0.0.1', port: server.address.port, servername: 'localhost', ca: ordinary.ca };
  const callers = [
    [{}, []],
    [foreign, []],
    [{ ...foreign, cert: `${foreign.cert}\n${valid.cert}` }, []],
    [valid, ['level3']],
  ] as const;
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    for (const protocol of ['http/1.1', 'h2']) {
      for (const [own, names] of callers) {
        const socket = connect({ ...own, ...target, maxVersion, ALPNProtocols: [protocol] });
        socket.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
        await socket.toArray().catch(() => undefined);
        assert.deepEqual(served.splice(0), names, `${maxVersion}, ${protocol}`);
      }
    }
  }
});
