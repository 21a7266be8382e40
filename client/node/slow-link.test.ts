/** Sends transfers that outlast the attempt timeout over real connections. `calls/slow-link.test.ts` simulates the link. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { TcpRelay } from '../../test/harness/tcp-relay.ts';
import { createClient } from '../client.ts';
import { nodeFetch } from './index.ts';
import { listen } from './testing/exchanges.ts';

/** Longer than the default attempt timeout. */
const TRANSFER_SECONDS = 7;

describe('on a slow link', { concurrency: true }, () => {
  for (const [name, fetch] of Object.entries({ fetch: globalThis.fetch, nodeFetch: nodeFetch() })) {
    test(`${name} sends an upload once`, async (t) => {
      const { url } = await startTestApi(t);
      const relay = await TcpRelay.open(Number(new URL(url).port));
      t.after(() => relay.close());
      const value = 'x'.repeat(1_000_000);
      relay.uploadBytesPerMs = value.length / (TRANSFER_SECONDS * 1000);
      const client = createClient({ endpoints: [`http://${relay.address}`], fetch, onRetry: assert.ifError });
      await client.put('a', value, { idempotencyKey: null });
      assert.ok((await client.get('a'))?.value === value);
    });

    test(`${name} completes a download`, async (t) => {
      const url = await listen(t, async (response) => {
        response.setHeader('content-type', 'application/octet-stream');
        for (let count = 0; count < TRANSFER_SECONDS; count++) await setTimeout(1000, response.write('x'));
        response.end();
      });
      const client = createClient({ endpoints: [url], fetch, onRetry: assert.ifError });
      assert.equal((await client.get('a'))?.value, 'x'.repeat(TRANSFER_SECONDS));
    });
  }
});
