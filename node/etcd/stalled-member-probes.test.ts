/** A probe that may restart the member must pass while the member waits for a snapshot. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestApi } from '../http-api/testing/start-test-api.ts';
import { PROGRESS_CHECK } from '../server/member-status.ts';
import { serveProbe } from './probes.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const STALLED = { ready: false, checks: [{ name: PROGRESS_CHECK, ok: false, message: 'no progress' }] };
const ETCD_FLAGS = { reconfiguration: { strictReconfigCheck: true, maxLearners: null, connectedMs: () => null } };
const SERVING = 1;

for (const [program, flags, isHealthy] of [
  ['quorate node', {}, false],
  ['quorate etcd', ETCD_FLAGS, true],
] as const) {
  test(`a stalled member of ${program} ${isHealthy ? 'passes' : 'fails'} /health and gRPC health`, async (t) => {
    const { url, member, client } = await startTestEtcd(t, flags);
    member.readinessResponse = STALLED;
    const types = ['grpc.health.v1.HealthCheckRequest', 'grpc.health.v1.HealthCheckResponse'] as const;
    const { status } = await client.call('/grpc.health.v1.Health/Check', types, {});
    assert.equal(status === SERVING, isHealthy);
    assert.equal((await fetch(`${url}/health`)).ok, isHealthy);
    assert.equal((await fetch(`${url}/health?serializable=true`)).status, 200);
  });
}

test("a stalled member passes etcd's /livez, and names the cause in its /readyz", async (t) => {
  const api = await startTestApi(t, {
    before: (http) => ({
      ...http,
      listener: (request, response): void => void serveProbe(api.member, 5_000, request, response),
    }),
  });
  api.member.readinessResponse = STALLED;
  assert.equal((await fetch(`${api.url}/livez`)).status, 200);
  assert.match(await (await fetch(`${api.url}/readyz`)).text(), /\[-\]linearizable_read failed: no progress/);
  assert.equal((await fetch(`${api.url}/readyz?exclude=linearizable_read`)).status, 200);
});
