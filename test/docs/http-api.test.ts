/** Runs the examples of docs/reference/http-api.md in order. Their revisions assume a new cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UpCluster } from '../cli/testing/cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { assertPrints, linesOf } from './console-lines.ts';
import { shellIn } from './loopback.ts';

/** Keys to write before the example that starts with the given text. */
const before: readonly (readonly [example: string, puts: readonly string[]])[] = [
  ["curl 'http://127.0.0.1:2379/v1/kv?prefix=app/&limit=2'", ['app/a', 'app/b', 'app/c', 'app/d', 'app/e']],
  ['curl -X POST http://127.0.0.1:2379/v1/leases ', ['app/a']],
];

test('the HTTP API examples print the documented output', async () => {
  await using directory = await temporaryDirectory();
  await using cluster = await UpCluster.start();
  const first = Number(new URL(cluster.endpoints[0]!).port);
  const exchange = (text: string): string =>
    text.replace(/127\.0\.0\.1:(23\d\d)/g, (_, port) => `127.0.0.1:${first + Number(port) - 2379}`);
  const shell = shellIn(directory.path);
  let typed = 0;
  for (const { text, shown } of linesOf('docs/reference/http-api.md')) {
    for (const key of before.find(([example]) => text.startsWith(example))?.[1] ?? [])
      await cluster.client.put(key, '1');
    // Skip endless streams, and examples with placeholders.
    if (/ -N |…|Bearer/.test(text)) continue;
    const output = await shell.run(exchange(text.replace('curl ', 'curl --silent --show-error ')));
    assertPrints({ text, shown: shown.map(exchange) }, output);
    typed += 1;
  }
  assert.ok(typed > 10);
});
