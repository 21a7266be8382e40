/** Tests that both programs use the system trust store, as kubectl and curl do. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { Program } from '../cli/testing/program.ts';
import { startTrustedServer } from '../kubectl/trusted-server.ts';

// The test runner sets the variable, which would hide the default.
delete process.env['NODE_USE_SYSTEM_CA'];

const bin = (name: string): string => join(import.meta.dirname, '../../bin', name);

test('a server certificate from a private CA is accepted if the system trusts that CA', async () => {
  await using server = await startTrustedServer();
  const { env, url, kubeconfig } = server;
  // The default timeout of one second includes loading the CAs and the TLS handshake.
  const args = ['version', `--endpoints=${url}`, '--timeout=10s'];
  const version = await new Program(bin('quorate.cjs'), args, { env }).ended;
  assert.match(version.stdout, /^member +1\.2\.3$/m);
  const status = await new Program(bin('kubectl-quorate.cjs'), ['status', `--kubeconfig=${kubeconfig}`], { env }).ended;
  assert.match(status.stderr, /no RaftCluster found in namespace default/);
  const refused = await new Program(bin('quorate.cjs'), args, { env: { ...env, NODE_USE_SYSTEM_CA: '0' } }).ended;
  assert.match(refused.stdout, /^member +unknown: .*certificate/m);
});

test('quorate-etcd chooses the trust store before it starts Node, and keeps the choice of the user', () => {
  const report = '--import=data:text/javascript,console.log(%22trust:%22+process.env.NODE_USE_SYSTEM_CA)';
  const firstStart = (trust: string | undefined): string | undefined => {
    const env = { ...process.env, NODE_OPTIONS: report, NODE_USE_SYSTEM_CA: trust };
    return /trust:(.*)/.exec(execFileSync(bin('quorate-etcd'), ['--version'], { env, encoding: 'utf8' }))?.[1];
  };
  assert.deepEqual([firstStart(undefined), firstStart('0')], ['1', '0']);
});
