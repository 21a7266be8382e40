import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fetchServedSnapshot, serveSnapshot } from './snapshot-server.ts';

async function serve(t: TestContext, content: Buffer): Promise<{ url: string; directory: string; close: () => void }> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-handing-out-'));
  writeFileSync(join(directory, 'snapshot'), content);
  const server = await serveSnapshot(join(directory, 'snapshot'), 'the token', 0);
  const close = (): void => {
    server.close();
    server.closeAllConnections();
  };
  t.after(() => {
    close();
    rmSync(directory, { recursive: true });
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, directory, close };
}

test('concurrent clients fetch the same bytes', async (t) => {
  const content = randomBytes(1_000_000);
  const { url, directory } = await serve(t, content);
  const files = ['a', 'b', 'c'].map((name) => join(directory, name));
  await Promise.all(files.map((file) => fetchServedSnapshot(url, 'the token', file)));
  for (const file of files) assert.ok(readFileSync(file).equals(content));
});

test('a client without the token cannot read the snapshot', async (t) => {
  const { url, directory } = await serve(t, Buffer.from('everything'));
  const outsider = fetchServedSnapshot(url, 'another token', join(directory, 'a'));
  await assert.rejects(outsider, {
    name: 'BackupError',
    message: /uses a different token: give both sides the same --token-file$/,
  });
  const raw = Buffer.from(await (await fetch(url)).arrayBuffer());
  assert.ok(raw.length > 0 && !raw.includes('everything'));
});

test('reports a missing file and an unreachable server', async (t) => {
  const { url, directory, close } = await serve(t, Buffer.from('everything'));
  rmSync(join(directory, 'snapshot'));
  await assert.rejects(fetchServedSnapshot(url, 'the token', join(directory, 'a')), { name: 'BackupError' });
  close();
  await assert.rejects(fetchServedSnapshot(url, 'the token', join(directory, 'b')), /cannot fetch .*ECONNREFUSED/);
});

test('an error does not quote the URL', async (t) => {
  const { url, directory } = await serve(t, Buffer.from('everything'));
  for (const source of [`${url}?secret`, url.replace('//', '//user:secret@'), 'user:secret@ /', '//secret']) {
    const fetched = fetchServedSnapshot(source, 'another token', join(directory, encodeURIComponent(source)));
    await assert.rejects(fetched, { name: 'BackupError', message: /^(?!.*(?:secret|127))/ });
  }
});

test('a readiness probe succeeds without a transfer of the snapshot', async (t) => {
  const { url } = await serve(t, Buffer.from('everything'));
  const response = await fetch(`${url}readyz`);
  assert.deepEqual([response.status, await response.text()], [200, '']);
});
