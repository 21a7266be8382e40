import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { run } from './testing/program.ts';

test('saving an incomplete snapshot to standard output fails', async () => {
  await using server = createServer((_request, response) =>
    response.writeHead(200, { 'content-type': 'application/octet-stream' }).end('cut'),
  ).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const { code, stderr } = await run(['snapshot', 'save', '-', `--endpoints=http://127.0.0.1:${port}`]);
  assert.deepEqual({ code, stderr }, { code: 1, stderr: 'quorate: the snapshot ends before its last chunk\n' });
});
