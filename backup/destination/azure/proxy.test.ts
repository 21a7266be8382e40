import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setProxyVariables, startRefusingProxy } from '../../../test/harness/http-proxy.ts';
import { openDestination } from '../open.ts';
import { startAzureStore } from '../testing/azure-store.ts';
import { contentOf, pieces } from '../testing/contract.ts';

const open = () => openDestination('azure://backups/p', { retryPolicy: { retryForMs: 0, onRetry: () => {} } });

test('an error names the status and the proxy, which ALL_PROXY may set', async (t) => {
  await using _store = await startAzureStore();
  const proxy = await startRefusingProxy(t);
  setProxyVariables(t, { ALL_PROXY: proxy.url, NO_PROXY: '10.0.0.0/8' });
  await assert.rejects((await open()).list(''), {
    message: new RegExp(`^azure://backups/p/: .*: HTTP 403, through the proxy ${proxy.host}$`),
  });
});

test('a CIDR range in NO_PROXY exempts the account, also with a connection string', async (t) => {
  await using _store = await startAzureStore();
  setProxyVariables(t, { HTTPS_PROXY: (await startRefusingProxy(t)).url, NO_PROXY: '127.0.0.0/8' });
  await (await open()).create('a', pieces(Buffer.from('content')));
  const endpoint = process.env['AZURE_STORAGE_SERVICE_ENDPOINT'];
  process.env['AZURE_STORAGE_CONNECTION_STRING'] = `BlobEndpoint=${endpoint};SharedAccessSignature=sig=made-up`;
  t.after(() => delete process.env['AZURE_STORAGE_CONNECTION_STRING']);
  assert.equal((await contentOf(await open(), 'a')).toString(), 'content');
});

for (const prefix of ['', 'http://me:100%secret@']) {
  test(`the error for the malformed proxy ${prefix}HOST:PORT says how to write it`, async (t) => {
    await using _store = await startAzureStore();
    setProxyVariables(t, { HTTPS_PROXY: `${prefix}${(await startRefusingProxy(t)).host}` });
    await assert.rejects(async () => (await open()).list(''), {
      message: /^(?!.*secret).*the proxy URL is malformed: start it with http:\/\//,
    });
  });
}
