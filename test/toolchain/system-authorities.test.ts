/** Tests that both programs trust the authorities that the system trusts, as kubectl and curl do. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Program } from '../cli/testing/program.ts';
import { startTrustedServer } from '../kubectl/trusted-server.ts';

const bin = (name: string): string => join(import.meta.dirname, '../../bin', name);

test("a server with a certificate of the company's own authority is trusted where the system trusts it", async () => {
  await using server = await startTrustedServer();
  const { env, url, kubeconfig } = server;
  const version = await new Program(bin('quorate.cjs'), ['version', `--endpoints=${url}`, '--timeout=10s'], { env })
    .ended;
  assert.match(version.stdout, /^member +1\.2\.3$/m);
  const status = await new Program(bin('kubectl-quorate.cjs'), ['status', `--kubeconfig=${kubeconfig}`], { env }).ended;
  assert.match(status.stderr, /no RaftCluster found in namespace default/);
  const refused = await new Program(bin('quorate.cjs'), ['version', `--endpoints=${url}`], {
    env: { ...env, NODE_USE_SYSTEM_CA: '0' },
  }).ended;
  assert.match(refused.stdout, /^member +unknown: .*certificate/m);
});
