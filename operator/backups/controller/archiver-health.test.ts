import assert from 'node:assert/strict';
import { test } from 'node:test';
import { archiverHealth } from './archiver-health.ts';

const responder = (body: string) => async (url: string) => {
  assert.equal(url, 'http://[fd00::7]:8080/readyz');
  return new Response(body, { status: 503 });
};

test("the archiver's own message explains why the log is not being archived", async () => {
  const checks = [
    { name: 'log', ok: true },
    { name: 'backup', ok: false, message: 'connect ECONNREFUSED' },
  ];
  const response = JSON.stringify({ ready: false, checks });
  assert.equal((await archiverHealth('fd00::7', 8080, responder(response)))?.problem, 'connect ECONNREFUSED');
});

test('an archiver that gives no reason or no response causes no error', async () => {
  assert.equal(await archiverHealth('fd00::7', 8080, responder('')), null);
  assert.equal(await archiverHealth('10.0.0.7', 8080, () => Promise.reject(new Error('no route'))), null);
});
