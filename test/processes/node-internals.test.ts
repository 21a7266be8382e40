/**
 * Quorate relies on these undocumented behaviors, and runs on the user's Node.js. A release that changes one must fail a
 * test. docs/internals/design-decisions.md lists the tests of the others.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, connect, createServer, type LookupFunction } from 'node:net';
import path from 'node:path';
import { test } from 'node:test';
import { withDeadline } from '../harness/with-deadline.ts';

/** Returns the output. Node.js and V8 report an unknown flag or an experimental module only on standard error. */
function runQuietly(program: string): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--input-type=commonjs', '--eval', program], {
    cwd: path.join(import.meta.dirname, '../..'),
    env: { ...process.env, QUORATE_MEMORY_LIMIT: '1GiB' },
    encoding: 'utf8',
  });
  assert.deepEqual({ status, stderr }, { status: 0, stderr: '' });
  return stdout;
}

test('V8 knows the flags that a member sets while it runs', () => {
  runQuietly("require('./cli/memory-flags.ts').applyCollectorFlags(null)");
});

test('a member can force a garbage collection without --expose-gc, and loads node:ffi without a warning', () => {
  const program = `
    const garbage = new WeakRef({});
    setImmediate(() => {
      require('./node/startup/process-memory.ts').processMemory.reclaim();
      process.stdout.write(typeof garbage.deref());
    });`;
  assert.equal(runQuietly(program), 'undefined');
});

test("the event 'listening' makes a server that never listens enforce its header timeout", async (t) => {
  const http = createHttpServer({ headersTimeout: 10, connectionsCheckingInterval: 10 });
  http.emit('listening');
  const port = createServer((socket) => http.emit('connection', socket));
  await once(port.listen(0, '127.0.0.1'), 'listening');
  const client = connect((port.address() as AddressInfo).port, '127.0.0.1');
  t.after(() => {
    client.destroy();
    port.close();
    http.close();
  });
  client.write('GET / HTTP/1.1\r\n');
  const [response] = await withDeadline('the header timeout', once(client, 'data'));
  assert.match(String(response), /^HTTP\/1\.1 408 /);
});

test('the global fetch resolves names with the current dns.lookup', async (t) => {
  const server = createHttpServer((_request, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const lookup: LookupFunction = (_host, _options, callback) => callback(null, [{ address: '127.0.0.1', family: 4 }]);
  const { mock } = t.mock.method(dns, 'lookup', lookup);
  await fetch(`http://localhost:${(server.address() as AddressInfo).port}`);
  assert.equal(mock.callCount(), 1);
});
