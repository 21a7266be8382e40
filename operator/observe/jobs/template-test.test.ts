import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Job, Node, Pod } from '../../kube/kinds.ts';
import type { KubeApi, Stored } from '../../kube/types.ts';
import { clusterOf } from '../testing/healthy.ts';
import { createEvent } from '../testing/warnings.ts';
import { readTemplateTest } from './template-test.ts';

async function judge(
  status: Pod['status'],
  warnings: readonly string[] = [],
  nodes?: readonly object[],
  reason = 'NotTriggerScaleUp',
): Promise<string> {
  const cluster = clusterOf({}, { rollout: { revision: 'r', testingSince: '2030-01-01T00:00:00Z' } });
  const job = { metadata: { name: 'db-test-r', uid: 'job' } } as Stored<Job>;
  const pod = {
    metadata: { ownerReferences: [{ uid: 'job', controller: true }] },
    spec: { containers: [], nodeSelector: { pool: 'a' } },
    status,
  };
  const api = {
    list: async ({ kind }: { kind: string }) => ({ items: [kind === 'Pod' ? pod : { reason }] }),
  } as unknown as KubeApi;
  const events = warnings.map((note) => createEvent('FailedCreatePodSandBox', note));
  const cache = nodes === undefined ? null : { list: () => nodes as Stored<Node>[] };
  return (await readTemplateTest(cluster, api, { get: () => job }, async () => events, cache)).kind;
}

test("the members' anti-affinity is a lack of capacity, but a wrong node selector is a failure", async () => {
  const reject = (message: string) => judge({ conditions: [{ type: 'PodScheduled', status: 'False', message }] });
  assert.equal(await reject("2 node(s) didn't satisfy existing pods anti-affinity rules"), 'NoCapacity');
  assert.equal(await reject("2 node(s) didn't match Pod's node affinity/selector"), 'Failing');
});

test('a node pool that scales from zero is awaited', async () => {
  const message = "2 node(s) didn't match Pod's node affinity/selector";
  const conditions = [{ type: 'PodScheduled', status: 'False', message }];
  assert.equal(await judge({ conditions }, [], [], 'TriggeredScaleUp'), 'AwaitsNode');
});

test('a cordoned node is a lack of capacity only if the pod selects it', async () => {
  const reject = (message: string, pool?: string) =>
    judge(
      { conditions: [{ type: 'PodScheduled', status: 'False', message }] },
      [],
      pool === undefined ? undefined : [{ metadata: { labels: { pool } }, spec: { unschedulable: true } }],
    );
  const cordoned = '1 node(s) were unschedulable';
  const both = `${cordoned}, 2 node(s) didn't match Pod's node affinity/selector`;
  assert.equal(await reject(both, 'b'), 'Failing');
  assert.equal(await reject(both, 'a'), 'NoCapacity');
  assert.deepEqual([await reject(both), await reject(cordoned)], ['Failing', 'NoCapacity'], 'without access to nodes');
});

test('a runtime class that the node lacks fails the test', async () => {
  assert.equal(await judge({}, ['Failed to create pod sandbox: no runtime for "kata" is configured']), 'Failing');
});

test("a rejection is quoted, and the next attempt's pod name does not change the status", async () => {
  const job = { metadata: { name: 'db-test-r', uid: 'job' } } as Stored<Job>;
  const api = { list: async () => ({ items: [] }) } as unknown as KubeApi;
  const report = async (warning: string, message: string): Promise<string> => {
    const rollout = { revision: 'r', testingSince: '2030-01-01T00:00:00Z' };
    const cluster = clusterOf({}, { rollout, failedTemplate: { hash: 'h', reason: 'PodRefused', message } });
    const result = await readTemplateTest(
      cluster,
      api,
      { get: () => job },
      async () => [createEvent('FailedCreate', warning)],
      null,
    );
    assert.equal(result.kind, 'Failing');
    return result.message;
  };
  const first = await report('pods "db-test-r-a" is forbidden: too large', '');
  assert.match(first, /pods "db-test-r-a" is forbidden: too large/);
  assert.equal(await report('pods "db-test-r-b" is forbidden: too large', first), first);
  assert.match(await report('pods "db-test-r-c" is forbidden: privileged', first), /privileged/);
});
