/** Tests the progress notification interval on a real member, through the gateway. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { LocalCluster } from '../harness/local-cluster.ts';

type Line = { readonly result: { readonly created?: boolean; readonly events?: unknown[]; readonly header: unknown } };

test('an idle watch gets progress notifications at --watch-progress-notify-interval', async () => {
  // Longer than the default of 5 s: unlike an upper bound on the time, a lower bound holds on any machine.
  const cluster = await LocalCluster.form(1, ['--watch-progress-notify-interval=6s']);
  try {
    const startedMs = performance.now();
    const call = request(`${cluster.members[0]!.url}/v3/watch`, { method: 'POST' });
    call.end(JSON.stringify({ create_request: { key: 'YQ==', progress_notify: true } }));
    const [response] = (await once(call, 'response')) as [IncomingMessage];
    const lines = createInterface(response)[Symbol.asyncIterator]();
    const next = async (): Promise<Line> => JSON.parse((await lines.next()).value as string) as Line;
    assert.equal((await next()).result.created, true);
    for (const mark of [await next(), await next()]) assert.equal(mark.result.events, undefined);
    assert.ok(performance.now() - startedMs > 11_500, 'two notifications at the default interval take 10 s');
    call.destroy();
  } finally {
    await cluster.remove();
  }
});
