/** `quorate backup` with Azure Blob Storage and a workload identity instead of a key. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { AzureStore } from '../../backup/destination/testing/azure-store.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { run } from './testing/program.ts';

const TENANT = '11111111-2222-3333-4444-555555555555';

test('authenticates with the token of a ServiceAccount', async (t) => {
  await using directory = await temporaryDirectory();
  const files = makeTlsPaths(t);
  await issue(await makeCa('azure'), files, ['127.0.0.1']);
  const federatedToken = join(directory.path, 'token');
  writeFileSync(federatedToken, 'token-of-the-pod');
  const store = new AzureStore();
  let url = '';
  /** A fake Microsoft Entra ID that follows OpenID Connect and OAuth 2.0. */
  const logIn = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const form = new URLSearchParams(await text(request));
    response.setHeader('content-type', 'application/json');
    if (request.method === 'GET') {
      const base = `${url}/${TENANT}`;
      const endpoints = { token_endpoint: `${base}/token`, authorization_endpoint: `${base}/authorize` };
      return void response.end(JSON.stringify({ issuer: `${base}/v2.0`, jwks_uri: `${base}/keys`, ...endpoints }));
    }
    assert.deepEqual(
      [form.get('client_assertion'), form.get('scope')?.split(' ')[0]],
      ['token-of-the-pod', 'https://storage.azure.com/.default'],
    );
    response.end(JSON.stringify({ token_type: 'Bearer', expires_in: 3600, access_token: 'token-of-azure' }));
  };
  const tls = { cert: readFileSync(files.certPath), key: readFileSync(files.keyPath) };
  const server = createServer(tls, (request, response) => {
    const isOfStore = request.url!.startsWith('/madeup/');
    (isOfStore ? store.serve(request, response) : logIn(request, response)).catch(() => response.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = {
    NODE_EXTRA_CA_CERTS: files.caPath,
    AZURE_STORAGE_ACCOUNT: 'madeup',
    AZURE_STORAGE_SERVICE_ENDPOINT: `${url}/madeup`,
    AZURE_AUTHORITY_HOST: url,
    AZURE_TENANT_ID: TENANT,
    AZURE_CLIENT_ID: 'backups',
    AZURE_FEDERATED_TOKEN_FILE: federatedToken,
    // Only this test's server is asked for an identity.
    AZURE_TOKEN_CREDENTIALS: 'WorkloadIdentityCredential',
  };
  const { code, stdout, stderr } = await run(['backup', 'list', '--from', 'azure://backups/quorate'], { env });
  assert.deepEqual([code, stderr], [0, '']);
  assert.match(stdout, /^no backups found/);
  assert.deepEqual(
    store.calls.map(({ authorization }) => authorization),
    ['Bearer token-of-azure'],
  );
});
