/** An HTTPS server whose CA is only in the system trust store. It responds as a member and as an empty API server. */
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { issueCa, issueCertificate } from '../../operator/certificates/issue.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

export type TrustedServer = AsyncDisposable & {
  readonly url: string;
  readonly kubeconfig: string;
  /** Environment variables that add the CA to a program's system trust store. */
  readonly env: Readonly<Record<string, string>>;
};

export async function startTrustedServer(): Promise<TrustedServer> {
  const directory = await temporaryDirectory();
  const validity = { nowMs: Date.now(), lifetimeMs: 3_600_000 };
  const authority = await issueCa('company', validity);
  const { certificatePem: cert, keyPem: key } = await issueCertificate(authority, ['localhost'], validity);
  const server = createServer({ cert, key }, (_request, response) =>
    response
      .writeHead(200, { 'content-type': 'application/json' })
      .end('{"quorate": "1.2.3", "metadata": {"resourceVersion": "1"}, "items": []}'),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `https://localhost:${(server.address() as AddressInfo).port}`;
  const [ca, kubeconfig] = [join(directory.path, 'ca.pem'), join(directory.path, 'kubeconfig')];
  await writeFile(ca, authority.certificatePem);
  const context = { name: 'company', context: { cluster: 'company' } };
  const cluster = { name: 'company', cluster: { server: url } };
  await writeFile(
    kubeconfig,
    JSON.stringify({ 'current-context': 'company', contexts: [context], clusters: [cluster] }),
  );
  return {
    url,
    kubeconfig,
    env: { SSL_CERT_FILE: ca },
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      await directory[Symbol.asyncDispose]();
    },
  };
}
