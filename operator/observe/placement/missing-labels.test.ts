import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { problemOf } from '../../view/pod-diagnosis.ts';
import { classifyUnschedulable } from '../pods/pod-causes.ts';
import { clusterOf, podOf } from '../testing/healthy.ts';
import { createNode } from '../testing/nodes.ts';
import { addMissingLabels } from './missing-labels.ts';
import { ZONE } from './spare-nodes.ts';

const SPREAD = "1 node(s) didn't match pod topology spread constraints";
const UNLABELED = `${SPREAD} (missing required label)`;

async function explain(
  message: string,
  scheduling: RaftClusterSpecInput['scheduling'],
  nodes = [createNode('n', 'a')],
) {
  const pod = podOf(0, { node: null, unschedulable: classifyUnschedulable(message) });
  return problemOf(await addMissingLabels(pod, clusterOf({ scheduling }).spec, { nodes: async () => nodes }))!;
}

test('the status names the label that the nodes lack', async () => {
  const topologySpreadConstraints = [ZONE, 'rack'].map((topologyKey) => ({
    topologyKey,
    maxSkew: 1,
    whenUnsatisfiable: 'DoNotSchedule' as const,
  }));
  assert.match(await explain(UNLABELED, { topologySpreadConstraints }), /labeled with rack\)/);
  assert.doesNotMatch(await explain(SPREAD, { topologySpreadConstraints }), /labeled/);
});

test('without access to the nodes, the status names the required label', async () => {
  assert.match(await explain(UNLABELED, { defaults: 'Required' }, []), /labeled with topology.kubernetes.io\/zone/);
});
