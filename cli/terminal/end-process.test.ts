import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { spinUntil } from '../../test/harness/spin-until.ts';

const MODULE = new URL('./end-process.ts', import.meta.url).href;

/** Starts a program that runs this script as its work. */
function program(work: string) {
  const script = `
    import { connect } from 'node:net';
    import { endAfter } from ${JSON.stringify(MODULE)};
    void endAfter('program', (async () => { ${work} })());`;
  return spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: ['ignore', 'pipe', 'pipe'] });
}

test('exits with the exit code despite a forgotten connection', async (t) => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  const child = program(`connect(${port}, '127.0.0.1'); process.exitCode = 3;`);
  assert.deepEqual(await once(child, 'exit'), [3, null]);
});

test('flushes all output to a slow reader', async () => {
  const child = program(`process.stdout.write('x'.repeat(3_000_000)); process.stderr.write('written');`);
  await once(child.stderr, 'data');
  assert.equal((await text(child.stdout)).length, 3_000_000);
});

test('reports work that can never finish as a failure', async () => {
  const child = program('await new Promise(() => {});');
  const reported = text(child.stderr);
  assert.deepEqual(await once(child, 'exit'), [1, null]);
  assert.match(await reported, /^program: the command stopped before it finished/);
});

test('a signal that the program handles does not replace its exit code during the exit', async () => {
  const child = program(`
    await new Promise((resolve) => {
      const keepAlive = setInterval(() => {}, 1000);
      process.on('SIGINT', () => resolve(clearInterval(keepAlive)));
      console.log('ready');
    });
    process.exitCode = 3;`);
  const exit = once(child, 'exit');
  await once(child.stdout, 'data');
  await spinUntil(() => !child.kill('SIGINT'));
  assert.deepEqual(await exit, [3, null]);
});
