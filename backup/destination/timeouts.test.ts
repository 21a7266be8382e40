// @test {"suite": "integration"}

/** No request to an object store waits forever, neither for the response nor for its body. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { AzureDestination } from './azure/azure.ts';
import { openContainer } from './azure/container.ts';
import { S3Destination } from './s3/s3.ts';
import { startAzureStore } from './testing/azure-store.ts';
import { contentOf, pieces } from './testing/contract.ts';
import { useS3Store } from './testing/credentials.ts';
import { startS3Store } from './testing/s3-store.ts';
import { type Destination, StoreUnavailable } from './types.ts';

type Fault = (request: string) => 'silent' | 'stuck' | null;
type Subject = AsyncDisposable & { readonly destination: Destination };

const SMALL = Buffer.from('small');
const MULTIPART = Buffer.alloc(17 << 20);

/** @param retryForMs 0 disables retries */
function optionsWith(retryForMs: number) {
  return { prefix: '', idleTimeoutMs: 300, retryPolicy: { retryForMs, onRetry: () => {} } };
}

const stores: Readonly<Record<string, (fault: Fault, retryForMs: number) => Promise<Subject>>> = {
  async S3(fault, retryForMs) {
    const store = await startS3Store({ fault: ({ operation }) => fault(operation) });
    useS3Store(store.url);
    return {
      ...store,
      destination: new S3Destination({ bucket: 'b', endpoint: store.url, ...optionsWith(retryForMs) }),
    };
  },
  async Azure(fault, retryForMs) {
    const store = await startAzureStore();
    store.fault = fault;
    const container = await openContainer('backups');
    return Object.assign(store, { destination: new AzureDestination({ container, ...optionsWith(retryForMs) }) });
  },
};

for (const [name, open] of Object.entries(stores)) {
  describe(name, () => {
    test('every operation times out when the store does not respond', async () => {
      await using store = await open(() => 'silent', 0);
      const { destination } = store;
      const operations = [
        destination.list(''),
        destination.create('small', pieces(SMALL)),
        destination.create('large', pieces(MULTIPART)),
        contentOf(destination, 'small'),
        destination.remove('small'),
      ];
      await Promise.all(operations.map((operation) => assert.rejects(operation, StoreUnavailable)));
    });

    test('a listing times out when its body stalls', async () => {
      await using store = await open(() => 'stuck', 0);
      await assert.rejects(store.destination.list(''), StoreUnavailable);
    });

    test('an upload and a download continue after a timeout', async () => {
      const faults = new Map<RegExp, ReturnType<Fault>>([
        [/^(?:UploadPart|PUT block)$/, 'silent'],
        [/^(?:CompleteMultipartUpload|PUT blocklist)$/, 'silent'],
        [/^(?:GetObject|GET blob)$/, 'stuck'],
      ]);
      const once: Fault = (request) => {
        const [pattern, fault = null] = [...faults].find(([candidate]) => candidate.test(request)) ?? [];
        if (pattern !== undefined) faults.delete(pattern);
        return fault;
      };
      await using store = await open(once, 100_000);
      await store.destination.create('large', pieces(MULTIPART));
      assert.ok((await contentOf(store.destination, 'large')).equals(MULTIPART));
      assert.equal(faults.size, 0);
    });
  });
}
