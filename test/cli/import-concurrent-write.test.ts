// @test {"suite": "core"}
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Entry } from '../../cli/import/entry.ts';
import { importEntries } from '../../cli/import/import-entries.ts';
import { connectRunner } from '../../cli/key-sync/connect-runner.ts';
import { Progress } from '../../cli/terminal/output.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';

test('an import does not overwrite a write that was made after it started', async (t) => {
  const options = { endpoints: [(await startTestApi(t)).url], timeout: 60_000, overwrite: true as const };
  const connection = await connectRunner(options);
  await connection.client.put('a', 'old');
  let passes = 0;
  const read = async function* (): AsyncGenerator<Entry> {
    // The first pass is the preflight.
    if (++passes === 2) await connection.client.put('a', 'concurrent');
    yield { key: Buffer.from('a'), value: Buffer.from('imported'), position: 'line 1' };
  };
  const survey = {
    total: 1,
    isPartial: false,
    exportPrefixes: [null],
    mayRepeat: () => false,
    looksKeysOnly: () => false,
  };
  const progress = new Progress();
  t.mock.method(progress, 'done', () => {});
  const job = { connection, name: 'file', read, survey, options, progress };
  await assert.rejects(importEntries(job), /'a' changed in the meantime/);
  assert.equal((await connection.client.get('a'))?.value, 'concurrent');
});
