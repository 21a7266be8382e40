import assert from 'node:assert/strict';
import test from 'node:test';
import { serveReadiness } from './readiness.ts';

test('a failed accept on the health port does not end the archiver', async () => {
  await using server = await serveReadiness(0, () => ({ ready: true, checks: [] }));
  assert.doesNotThrow(() => server.emit('error', new Error('accept EMFILE')));
});
