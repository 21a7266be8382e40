/** `quorate up --fixture`: runs a temporary cluster for `startCluster()` until standard input closes. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { CallRequest, CallResponse } from '../fixture/protocol.ts';
import { FixtureCluster } from './fixture-cluster.ts';

export async function serveFixture(): Promise<void> {
  const requests = createInterface({ input: process.stdin });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => requests.close());
  // Responding to a test process that has died must not end this process before the cleanup.
  process.stdout.removeAllListeners('error').on('error', () => requests.close());
  const dataDir = mkdtempSync(join(tmpdir(), 'quorate-test-'));
  const cluster = new FixtureCluster(dataDir);
  requests.on('line', (line) => void respond(cluster, JSON.parse(line)));
  try {
    await once(requests, 'close');
  } finally {
    await cluster.stop();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

async function respond(cluster: FixtureCluster, { id, name, args }: CallRequest): Promise<void> {
  const response: CallResponse = await cluster[name](args[0]!).then(
    (result) => ({ id, result }),
    (error: Error) => ({ id, error: error.message }),
  );
  process.stdout.write(`${JSON.stringify(response)}\n`);
}
