/** Runs the commands of docs/guides/undo.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { runToEnd } from '../guarantees/run-command.ts';
import { assertPrints, linesOf } from './console-lines.ts';

test('the guide works', async (t) => {
  const { url, put } = await startTestApi(t);
  await put('/v1/kv/config/color', 'green');
  await put('/v1/kv/config/color', 'red');
  await put('/v1/kv/config/limit', '10');
  for (const line of linesOf('docs/guides/undo.md')) {
    const args = [...line.text.split(' ').slice(1), `--endpoints=${url}`, '--timeout=60s'];
    const { code, stdout, stderr } = await runToEnd(args);
    assert.equal(code, 0, stderr);
    assertPrints(line, stdout + stderr);
  }
});
