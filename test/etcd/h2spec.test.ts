// @test {"releaseOnly": true}

/** Runs the h2spec conformance tests, including the strict ones, against a real member's client port. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { createClient } from '../../client/client.ts';
import { tlsFetch } from '../../client/tls.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';

const SOURCE = fileURLToPath(new URL('h2spec', import.meta.url));

/**
 * The plaintext sections: all except `http2/3.5/2`. That test sends an invalid HTTP/2 preface and expects a silent
 * close, but this port treats such input as HTTP/1.1 and returns an error. node/http2 tests that a connection is closed
 * if its preface is invalid after the first bytes.
 */
const PLAIN_SECTIONS = ['generic', 'http2/3.5/1', 'http2/4', 'http2/5', 'http2/6', 'http2/7', 'http2/8', 'hpack'];
const ALL_TESTS = 146;

let directory: string;
let program: string;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-h2spec-'));
  program = join(directory, 'h2spec');
  const args = ['build', '-o', program, 'github.com/summerwind/h2spec/cmd/h2spec'];
  await promisify(execFile)('go', args, { cwd: SOURCE });
});

after(() => rm(directory, { recursive: true, force: true }));

async function assertPasses(port: number, tests: number, ...args: string[]): Promise<void> {
  // Some tests send an error in the middle of a body, and the gateway does not respond before the body ends.
  const all = [...args, '--strict', '--port', String(port), '--timeout', '10', '--path', '/v3/kv/range'];
  const { stdout } = await promisify(execFile)(program, all).catch((error: { stdout: string }) =>
    assert.fail(error.stdout.slice(error.stdout.indexOf('Failures:'))),
  );
  assert.match(stdout, new RegExp(`${tests} tests, ${tests} passed, 0 skipped, 0 failed`));
}

test('h2spec in plain text', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  await assertPasses(cluster.members[0]!.port, ALL_TESTS - 1, ...PLAIN_SECTIONS);
});

test('h2spec over TLS', async (t) => {
  const files = makeTlsPaths(t);
  await issue(await makeCa('quorate test'), files, ['127.0.0.1']);
  const port = await freePorts(2);
  await using _member = start([
    'node',
    '--name=m1',
    `--data-dir=${directory}/m1`,
    `--listen-client=127.0.0.1:${port}`,
    `--listen-peer=127.0.0.1:${port + 1}`,
    '--bootstrap-expect=1',
    `--client-tls-cert=${files.certPath}`,
    `--client-tls-key=${files.keyPath}`,
    `--client-tls-ca=${files.caPath}`,
    '--client-tls-require-client-cert=false',
  ]);
  const client = createClient({
    endpoints: [`https://127.0.0.1:${port}`],
    fetch: tlsFetch({ ca: await readFile(files.caPath, 'utf8') }),
  });
  await client.put('a', '1');
  await assertPasses(port, ALL_TESTS, '--tls', '--insecure');
});
