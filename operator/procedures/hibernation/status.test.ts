import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decisionOf, instanceOf, settledOf } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { factsOf } from '../facts.ts';
import { no } from '../finding.ts';
import { isHibernated, resuming, stopping } from './status.ts';

/** The facts of a cluster of three with recorded sizes, whose first `pods` ordinals have a pod. */
function factsWith(replicas: number, pods: number) {
  const instances = [0, 1, 2].map((ordinal) => instanceOf(ordinal, ordinal < pods ? {} : { pod: null, report: null }));
  const hibernation = { replicas: 3, readReplicas: 0 };
  const view = viewOf(settledOf({ replicas }, { hibernation }, { instances, configuration: null }));
  return factsOf(view, decisionOf(), view.status, []);
}

test('a cluster is hibernated only once its last pod has stopped, and until it is resumed or deleted', () => {
  const facts = factsWith(0, 0);
  const metadata = { ...facts.cluster.metadata, deletionTimestamp: '2026-01-02T00:00:00Z' };
  assert.equal(isHibernated(facts), true);
  assert.equal(isHibernated(factsWith(0, 1)), false);
  assert.equal(isHibernated(factsWith(3, 0)), false);
  assert.equal(isHibernated({ ...facts, previous: {} }), false);
  assert.equal(isHibernated({ ...facts, cluster: { ...facts.cluster, metadata } }), false);
});

test('a cluster that hibernates names the pods that are still stopping', () => {
  assert.deepEqual(stopping(factsWith(0, 2)), no('Stopping', 'spec.replicas is 0: db-0 and db-1 are stopping.'));
  assert.deepEqual(stopping(factsWith(0, 1)), no('Stopping', 'spec.replicas is 0: db-0 is stopping.'));
  assert.equal(stopping(factsWith(0, 0)), null);
});

test('a cluster resumes only after spec.replicas is raised', () => {
  assert.equal(resuming(factsWith(0, 0)), null);
  assert.equal(resuming(factsWith(3, 0))?.reason, 'Waking');
});
