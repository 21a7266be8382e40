// @test {"sharesProcess": false}

/**
 * Records what each fault does to every probe and call, in both start modes. After an intended change, run this file
 * with `--test-update-snapshots`, and review the difference.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { until } from '../../../test/harness/until.ts';
import { serveProbe } from '../../etcd/probes.ts';
import { startTestEtcd } from '../../etcd/testing/start-test-etcd.ts';
import { startHealthServer } from '../../http-api/health-server.ts';
import { Drain } from '../../http-api/server/drain.ts';
import { startHttpServer } from '../../http-api/server/http-server.ts';
import { faultInjectors } from '../testing/inject-fault.ts';
import { findMove } from './effects.ts';
import type { FaultKind } from './policy.ts';

const ETCD_FLAGS = { reconfiguration: { strictReconfigCheck: true, maxLearners: null, connectedMs: () => null } };
const HEALTH_TYPES = ['grpc.health.v1.HealthCheckRequest', 'grpc.health.v1.HealthCheckResponse'] as const;
const SERVING = 1;
const listen = { host: '127.0.0.1', port: 0 };

/** Resolves to null if the consumer treats the member as healthy. */
type Consumer = () => Promise<string | null>;

function probe(url: string): Consumer {
  return async () => {
    const response = await fetch(url);
    const text = await response.text();
    return response.ok ? null : (text.match(/^\[-].*/gm)?.join(' ') ?? text.trim());
  };
}

async function start(t: TestContext, hasEtcdFlags: boolean) {
  const drain = new Drain();
  const { url, member, client, post } = await startTestEtcd(t, hasEtcdFlags ? ETCD_FLAGS : {}, { drain });
  const real = member.machine.member;
  const { handover } = real.replica!;
  await until('the first measurement of delays', () => handover.reportHealth(0));
  member.machine.stopClock();

  const prestop = { prestopTimeoutMs: 0, prestopKey: null, drainMs: 0, onPrestop: () => {} };
  const healthPort = await startHealthServer({ listen, drain, ...prestop });
  t.after(() => healthPort.close());
  const metrics = { observeRequest: () => {}, exposition: async () => ({ contentType: '', text: '' }) };
  healthPort.watch({ member, metrics });
  // The probes' reads succeed, so that only the fault can fail them.
  member.range = async () => ({}) as never;
  const etcdProbes = await startHttpServer({
    api: { listener: (request, response) => void serveProbe(member, 0, request, response), endStreams: () => {} },
    listen,
    tls: null,
  });
  t.after(() => etcdProbes.close(0));
  const probesUrl = hasEtcdFlags ? `http://127.0.0.1:${etcdProbes.address.port}` : url;

  const requireLeader = async (path: string, request: object): Promise<string | null> => {
    const response = await post(path, request, { 'grpc-metadata-hasleader': 'true' });
    const body = (await response.json()) as { message?: string; error?: { message?: string } };
    return body.message ?? body.error?.message ?? null;
  };
  const paths = ['/health', '/health?serializable=true', '/health?exclude=CORRUPT&exclude=NOSPACE'];
  const consumers: Record<string, Consumer> = {
    '/livez': probe(`${probesUrl}/livez`),
    '/readyz': probe(`${probesUrl}/readyz`),
    'health port': probe(`http://127.0.0.1:${healthPort.address.port}/readyz`),
    ...Object.fromEntries(paths.map((path) => [path, probe(url + path)])),
    'gRPC health': async () => {
      const { status } = await client.call('/grpc.health.v1.Health/Check', HEALTH_TYPES, {});
      return status === SERVING ? null : 'not serving';
    },
    'call with hasleader': () => requireLeader('/v3/maintenance/status', {}),
    'keep-alive with hasleader': () => requireLeader('/v3/lease/keepalive', { ID: 1 }),
    'HTTP streams': async () => {
      member.assertHasLeader();
      return null;
    },
    move: async () => findMove(drain.faults(real.faults()), hasEtcdFlags ? 'etcd' : 'node')?.cause ?? null,
    handover: async () => (real.replica?.handover.reportHealth(0) ? null : 'declined'),
  };
  return {
    consumers,
    injectors: { healthy: () => {}, ...faultInjectors(t.mock, real), draining: () => drain.begin() },
  };
}

for (const command of ['node', 'etcd']) {
  test(`the effects of each fault in quorate ${command}`, async (t) => {
    const { consumers, injectors } = await start(t, command === 'etcd');
    const lines: string[] = [];
    for (const [fault, inject] of Object.entries(injectors)) {
      lines.push(fault);
      inject();
      const namesByEffect = new Map<string, string[]>();
      for (const [name, consumer] of Object.entries(consumers)) {
        const effect = await consumer().catch((error: Error) => error.message);
        if (effect !== null) namesByEffect.set(effect, [...(namesByEffect.get(effect) ?? []), name]);
      }
      for (const [effect, names] of namesByEffect) lines.push(`  ${names.join(', ')}: ${effect}`);
      t.mock.reset();
    }
    t.assert.snapshot(lines.join('\n'), { serializers: [String] });
  });
}

test('a corrupt member without a leader waits for a quorum to move its clients to, unless it drains', () => {
  const causeOf = (...kinds: FaultKind[]) => {
    const faults = kinds.map((kind) => ({ kind, message: '' }));
    return findMove(faults, 'node')?.cause;
  };
  assert.equal(causeOf('Corrupt', 'NoLeader'), 'NoLeader');
  assert.equal(causeOf('Corrupt', 'NoLeader', 'Draining'), 'Draining');
});
