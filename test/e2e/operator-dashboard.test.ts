// @test {"needs": ["kubernetes", "kubectl", "helm", "prometheus"], "releaseOnly": true}

/**
 * Tests that every query of the operator's dashboard returns data from a Prometheus that scrapes the installed operator
 * after some activity.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { panelQueries } from '../monitoring/panel-queries.ts';
import { Prometheus, type Target } from '../monitoring/prometheus.ts';
import { eventually, Kubectl } from './kubectl.ts';
import { operatorNamespace } from './operator.ts';
import { forwardPort } from './port-forward.ts';
import {
  createCluster,
  isConditionTrue,
  isSettled,
  manifest,
  podsOf,
  untilCluster,
  useNamespace,
  volumeClaim,
} from './raft-cluster.ts';

test("every panel of the operator's dashboard shows data", async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, name } = cluster;
  const prometheus = await Prometheus.start(await forwardedOperators(t, kubectl), { honorLabels: true });
  t.after(() => prometheus.stop());
  const hasData = async (expr: string) => (await prometheus.query(expr)).length > 0;
  await eventually('both operators in Prometheus', 30_000, () => hasData('count(quorate_operator_leader) > 1'));

  await kubectl.apply(volumeClaim('backups'));
  await createCluster(cluster, {
    replicas: 1,
    backup: { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 * * *' },
  });
  await untilCluster(cluster, 'a backup', (object) => isConditionTrue(object, 'BackedUp'));
  const [pod] = await podsOf(cluster);
  await kubectl.run(['delete', 'pod', pod!.metadata.name]);
  await isSettled(cluster);
  // This quota forbids new objects, which causes operator errors.
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { name: 'nothing' },
    spec: { hard: { secrets: '0', services: '0' } },
  });
  await kubectl.apply(manifest(`${name}-refused`, { replicas: 1 }));

  const missing: string[] = [];
  for (const { panel, expr } of panelQueries('operator', '1m')) {
    const wanted = ['Actions', 'Child object writes', 'Errors'].includes(panel) ? `${expr} > 0` : expr;
    await eventually(wanted, 60_000, () => hasData(wanted)).catch((error: Error) =>
      missing.push(`${panel}: ${error.message}`),
    );
  }
  assert.deepEqual(missing, []);
});

/** Forwards each operator pod's port to loopback, and labels the targets as prometheus-operator would. */
async function forwardedOperators(t: TestContext, { context }: Kubectl): Promise<Target[]> {
  const kubectl = new Kubectl(context, operatorNamespace);
  const selector = ['--selector', 'app.kubernetes.io/component=operator'];
  const names = await kubectl.run(['get', 'pods', ...selector, '--output', 'name']);
  return Promise.all(
    names
      .trim()
      .split('\n')
      .map(async (pod) => {
        const port = await forwardPort(t, kubectl, pod, 8080);
        return {
          address: `127.0.0.1:${port}`,
          labels: { namespace: operatorNamespace, pod: pod.replace('pod/', '') },
        };
      }),
  );
}
