import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, memberContainer } from '../../api/names.ts';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { clusterOf } from '../testing/healthy.ts';
import { exceedsAllocatable, hasRaisedRequest } from './requests.ts';

test('a request is raised if any container asks for more than in the proven template', () => {
  const resources = { requests: { cpu: '500m', memory: '1Gi' } };
  const saved = { hash: 'h', format: 1, template: { spec: { containers: [{ name: memberContainer, resources }] } } };
  const set = { metadata: { annotations: { [annotations.provenTemplate]: JSON.stringify(saved) } } };
  const isRaised = (spec: RaftClusterSpecInput) => hasRaisedRequest(clusterOf(spec).spec, set);
  assert.equal(
    isRaised({ resources: { requests: { cpu: '0.5', memory: '1024Mi' }, limits: { memory: '8Gi' } } }),
    false,
  );
  assert.equal(isRaised({ resources: { requests: { cpu: '1', memory: '512Mi' } } }), true);
  assert.equal(isRaised({ resources: { limits: { memory: '2Gi' } } }), true);
  assert.equal(isRaised({ resources, podTemplate: { sidecars: [{ name: 'proxy', image: 'p', resources }] } }), true);
  assert.equal(isRaised({ resources, podTemplate: { initContainers: [{ name: 'agent', resources }] } }), true);
});

test('the containers that run together must fit on a node together', () => {
  const requesting = (cpu: string) => ({ name: cpu, resources: { requests: { cpu } } });
  const [small, large] = [requesting('100m'), requesting('200m')];
  const node = { status: { allocatable: { cpu: '300m' } } };
  assert.equal(exceedsAllocatable({ containers: [small, large], initContainers: [large] }, node), false);
  assert.equal(exceedsAllocatable({ containers: [large, large] }, node), true);
  const initContainers = [{ ...large, restartPolicy: 'Always' }];
  assert.equal(exceedsAllocatable({ containers: [large], initContainers }, node), true);
});
