import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, memberContainer } from '../api/names.ts';
import type { RaftClusterSpecInput } from '../api/types.ts';
import { clusterOf } from '../status/testing/healthy.ts';
import { hasRaisedRequest } from './requests.ts';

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
});
