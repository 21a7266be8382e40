// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { PermanentError } from '../../error.ts';
import { openDestination } from '../open.ts';
import { startAzureStore } from '../testing/azure-store.ts';
import { contentOf, pieces, testContract } from '../testing/contract.ts';
import { type Destination, ObjectExists, ObjectOffline } from '../types.ts';

const LARGE = Buffer.alloc(40_000_000, 'large');

describe('Azure Blob Storage', () => {
  let store: Awaited<ReturnType<typeof startAzureStore>>;
  before(async () => {
    store = await startAzureStore();
  });
  after(() => store[Symbol.asyncDispose]());

  let count = 0;
  const open = (retryForMs = 0): Promise<Destination> => {
    store.fault = () => null;
    return openDestination(`azure://backups/test-${++count}`, { retryPolicy: { retryForMs, onRetry: () => {} } });
  };
  testContract(open);

  /** Injects a fault into one request for each listed kind. */
  const meetOnce = (fault: ReturnType<typeof store.fault>, ...kinds: string[]): void => {
    store.fault = (what) => {
      const at = kinds.indexOf(what);
      if (at === -1) return null;
      kinds.splice(at, 1);
      return fault;
    };
  };

  test('recognizes a blob in the archive tier', async () => {
    const destination = await open();
    for (const code of ['BlobArchived', 'BlobBeingRehydrated']) {
      meetOnce({ status: 409, code }, 'GET blob');
      await assert.rejects(contentOf(destination, 'old'), ObjectOffline);
    }
  });

  test('recognizes its own blob after a lost response', async () => {
    const destination = await open();
    meetOnce('lost', 'PUT blob', 'PUT blocklist');
    await destination.create('small', pieces(Buffer.from('small')));
    await destination.create('large', pieces(LARGE));
    await assert.rejects(destination.create('large', pieces(LARGE)), ObjectExists);
  });

  test('resumes interrupted uploads and downloads of a large blob', async () => {
    const destination = await open(60_000);
    meetOnce({ status: 500, code: 'InternalError' }, ...Array.from({ length: 4 }, () => 'PUT block'));
    await destination.create('large', pieces(LARGE));
    meetOnce('cut', 'GET blob', 'GET blob');
    assert.ok((await contentOf(destination, 'large')).equals(LARGE));
  });

  test('errors are one line, and name the blob', async () => {
    const destination = await open();
    store.fault = () => ({ status: 403, code: 'AuthorizationFailure' });
    await assert.rejects(destination.list('c1'), {
      name: 'BackupError',
      message: `azure://backups/test-${count}/c1/: As documented. (AuthorizationFailure): HTTP 403`,
    });
  });

  test('refused credentials are permanent', async () => {
    const destination = await open();
    store.fault = () => ({ status: 403, code: 'AuthenticationFailed' });
    await assert.rejects(destination.list('c1'), PermanentError);
  });

  test("takes the account and credentials from Azure's standard environment variables", async (t) => {
    const { AZURE_STORAGE_ACCOUNT: account, AZURE_STORAGE_SERVICE_ENDPOINT: endpoint } = process.env;
    const before = { ...process.env };
    t.after(() => {
      process.env = before;
    });
    delete process.env['AZURE_STORAGE_KEY'];
    process.env['AZURE_STORAGE_SAS_TOKEN'] = '?sv=2025-01-05&sig=made-up';
    await (await open()).list('');
    assert.match(store.calls.at(-1)!.query, /&sig=made-up/);
    assert.equal(store.calls.at(-1)!.authorization, undefined);

    const connection = {
      DefaultEndpointsProtocol: 'http',
      AccountName: account,
      AccountKey: 'bWFkZS11cA==',
      BlobEndpoint: endpoint,
    };
    process.env['AZURE_STORAGE_CONNECTION_STRING'] = Object.entries(connection)
      .map((pair) => pair.join('='))
      .join(';');
    await (await open()).list('');
    assert.match(store.calls.at(-1)!.authorization!, /^SharedKey madeup:/);

    process.env['AZURE_STORAGE_CONNECTION_STRING'] = 'made-up';
    await assert.rejects(open(), /^BackupError: azure:\/\/backups: Invalid URL \(check the AZURE_STORAGE_/);

    for (const name of ['AZURE_STORAGE_CONNECTION_STRING', 'AZURE_STORAGE_ACCOUNT']) delete process.env[name];
    await assert.rejects(
      open(),
      /^BackupError: azure:\/\/backups: no storage account is configured: set AZURE_STORAGE_ACCOUNT$/,
    );
  });
});
