import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RefusedWrite } from '../../api/refused-write.ts';
import type { RaftClusterSpecInput } from '../../api/spec.ts';
import { decisionOf, settledOf } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { factsOf } from '../facts.ts';
import { restrictionRefused } from './status.ts';

function messageAfter(task: RefusedWrite['task'], kind: string, name: string, spec: RaftClusterSpecInput = {}) {
  const refused = [{ task, kind, name, errorMessage: 'denied', advice: 'Allow it.' }];
  const view = viewOf(settledOf(spec, {}, { refused }));
  return restrictionRefused(factsOf(view, decisionOf(), view.status, []))?.message;
}

test('a refused write of a policy means that its restriction may be missing, but a refused deletion does not', () => {
  for (const task of ['create', 'change', 'revert'] as const) {
    assert.equal(
      messageAfter(task, 'NetworkPolicy', 'db'),
      `spec.networkPolicy may not be in effect. Could not ${task} NetworkPolicy db: denied. Allow it.`,
    );
  }
  assert.equal(
    messageAfter('create', 'NetworkPolicy', 'db-default-access'),
    'Other namespaces may have anonymous access. Allow the policy, or set spec.authentication. ' +
      'Could not create NetworkPolicy db-default-access: denied. Allow it.',
  );
  assert.equal(messageAfter('delete', 'NetworkPolicy', 'db'), undefined);
  assert.equal(messageAfter('create', 'PodMonitor', 'db'), undefined);
});

test('a refused Service counts only if it is the client Service, and has source ranges', () => {
  const ranges: RaftClusterSpecInput = {
    services: { client: { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0/8'] } },
  };
  assert.equal(
    messageAfter('change', 'Service', 'db', ranges),
    'spec.services.client.loadBalancerSourceRanges may not be in effect. Could not change Service db: denied. Allow it.',
  );
  assert.equal(messageAfter('change', 'Service', 'db-peers', ranges), undefined);
  assert.equal(messageAfter('change', 'Service', 'db'), undefined);
});
