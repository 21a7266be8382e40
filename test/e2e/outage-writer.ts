/** A checked write load for tests with long outages. `Traffic` checks more, but fails after a minute without a response. */
import assert from 'node:assert/strict';
import { eventually } from './kubectl.ts';
import type { RaftClusterUnderTest } from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

const POD = 'outage-writer';

/** Writes one new key after another. After each, it prints the number of acknowledged keys and of stored keys. */
const program = `
import { setTimeout as sleep } from 'node:timers/promises';
async function request(method, path) {
  for (;;) {
    await sleep(100);
    try {
      const response = await fetch(process.argv[1] + path, { method, signal: AbortSignal.timeout(5000) });
      const body = await response.json();
      if (response.ok) return body;
    } catch {}
  }
}
for (let acknowledged = 1; ; acknowledged++) {
  await request('PUT', '/v1/kv/outage/' + acknowledged);
  const { count } = await request('GET', '/v1/kv?prefix=outage/&limit=1');
  console.log(JSON.stringify({ acknowledged, stored: count }));
}
`;

/**
 * Resolves once writes are acknowledged.
 * @param caPems the CAs to trust, if the cluster has client TLS
 */
export async function startOutageWriter(cluster: RaftClusterUnderTest, caPems?: readonly string[]): Promise<void> {
  const { kubectl, name, environment } = cluster;
  const url = `${caPems === undefined ? 'http' : 'https'}://${name}.${kubectl.namespace}.svc:2379`;
  const trust =
    caPems === undefined ? '' : `(await import('node:tls')).setDefaultCACertificates(${JSON.stringify(caPems)});`;
  const command = ['node', '--input-type=module', '-e', trust + program, url];
  await kubectl.apply(
    restrictedPod({ name: POD }, { image: environment.image, command }, { terminationGracePeriodSeconds: 1 }),
  );
  await verifyWrites(cluster);
}

/** Waits until new writes are acknowledged. Fails if an acknowledged write was ever missing. */
export async function verifyWrites({ kubectl }: RaftClusterUnderTest): Promise<void> {
  const readCounts = async (): Promise<readonly { acknowledged: number; stored: number }[]> => {
    const log = await kubectl.readLog(POD);
    return log
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  };
  const before = await eventually("the writer's log", 120_000, readCounts);
  await eventually('acknowledged writes', 60_000, async () => (await readCounts()).length > before.length + 5);
  for (const { acknowledged, stored } of await readCounts()) assert.equal(stored, acknowledged);
}
