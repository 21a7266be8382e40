/** Tests what changes between the confirmation and a write. test/operator/simulation/replace.test.ts has whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { podOf, reportedStatusOf } from '../../operator/observe/testing/healthy.ts';
import { nextStep } from './next-step.ts';
import { makePlan } from './plan.ts';
import { type Changes, claim, down, GIB, situationOf, unbound } from './testing/situations.ts';

/** The step in the situation `now`, for a plan that was made in the situation `planned`. */
function stepIn(now: Changes, names = ['db-1'], current: string | null = null, planned: Changes = {}): string {
  const plan = makePlan(situationOf(planned), { kind: 'Named', names })!;
  const step = nextStep(situationOf(now), plan, { remaining: plan.targets, current });
  return `${step.kind} ${'why' in step ? step.why : 'member' in step ? step.member : ''}`.trim();
}

const deleted = claim(1, { isTerminating: true });
const spec = { storage: { storageClassName: 'fast' } };

test('the safety check precedes the deletion of the claim, and again the eviction', () => {
  assert.equal(stepIn({}), 'DeleteClaim db-1');
  assert.equal(stepIn({ instances: { 1: deleted } }, ['db-1'], 'db-1'), 'EvictPod db-1');
  for (const own of [{}, deleted]) {
    for (const other of [down(2), claim(2, { isTerminating: true }), { pod: podOf(2, { deletionDueMs: 1 }) }])
      assert.match(stepIn({ instances: { 1: own, 2: other } }, ['db-1'], 'db-1'), /^Wait .*db-2/);
    assert.match(stepIn({ spec: { paused: true }, instances: { 1: own } }), /^Wait .*paused/);
    assert.match(stepIn({ operator: { kind: 'Absent', why: '' }, instances: { 1: own } }), /^Wait no operator/);
  }
});

test('a claim that the user has not confirmed is never deleted', () => {
  assert.equal(stepIn({ instances: { 1: claim(1, { uid: 'other' }) } }), 'Replaced db-1');
  assert.equal(stepIn({ instances: { 1: unbound(1, 'standard') } }), 'AwaitSuccessor db-1');
});

test('no other member is touched before the successor is healthy, even one that has failed meanwhile', () => {
  const five = { spec: { replicas: 5 } };
  const instances = { 1: down(1), 2: unbound(2, 'standard') };
  assert.equal(stepIn({ ...five, instances }, ['db-1', 'db-2'], 'db-2', five), 'AwaitSuccessor db-2');
});

test('an old member that still serves is not mistaken for its successor', () => {
  const instances = { 1: { ...deleted, pod: podOf(1, { deletionDueMs: 1 }) } };
  assert.equal(stepIn({ instances }, ['db-1'], 'db-1'), 'AwaitSuccessor db-1');
});

test('a successor counts only once it is ready, and keeps its data', () => {
  for (const successor of [
    { ...claim(1, { uid: 'new' }), pod: podOf(1, { isReady: false }) },
    claim(1, { uid: 'new', isTerminating: true }),
  ])
    assert.equal(stepIn({ instances: { 1: successor } }, ['db-1'], 'db-1'), 'AwaitSuccessor db-1');
});

test('a successor that is too small to join has a remedy with the size that it needs', () => {
  const status = reportedStatusOf(1, { state: 'Parked', reason: 'NoData', incarnation: 'new' });
  const { cluster_id: _, ...empty } = status;
  const large = { capacityBytes: 2 * GIB };
  const successor = { ...claim(1, { uid: 'new' }), report: { kind: 'Responded', status: empty } } as const;
  const plan = makePlan(situationOf(), { kind: 'Named', names: ['db-1'] })!;
  const now = situationOf({ instances: { 0: claim(0, large), 1: successor, 2: claim(2, large) } });
  const step = nextStep(now, plan, { remaining: plan.targets, current: 'db-1' });
  assert.match(step.kind === 'AwaitSuccessor' ? `${step.remedy}` : step.kind, /ResourceQuota.*data-db-1.* 2Gi/);
});

test('the leader hands over first', () => {
  assert.equal(stepIn({}, ['db-0']), 'TransferLeader');
  assert.match(stepIn({ instances: { 2: down(2) } }, ['db-0']), /^Wait/);
});

test('a StatefulSet is recreated once, and not during a rollout', () => {
  const stepAt = (now: Changes): string => stepIn({ spec, ...now }, ['db-1'], null, { spec });
  assert.equal(stepAt({}), 'OrphanSet');
  assert.match(stepAt({ operator: { kind: 'Absent', why: '' } }), /^Wait no operator/);
  assert.match(stepAt({ instances: { 2: { pod: podOf(2, { templateHash: 'before' }) } } }), /^Wait .*db-2 is outdated/);
  const recreated = { sets: { Voters: { ...situationOf().view.sets.Voters!, uid: 'new' }, Readers: null } };
  assert.match(stepAt({ observed: recreated }), /^Wait StatefulSet db is being recreated/);
  assert.match(stepAt({ observed: recreated, template: { setUid: 'new' } }), /^Stop the new StatefulSet db has/);
  assert.equal(stepAt({ observed: recreated, template: { setUid: 'new', className: 'fast' } }), 'DeleteClaim db-1');
});

test('a run without members ends only once the operator has recreated the StatefulSet', () => {
  const plan = makePlan(situationOf({ template: { className: 'fast' } }), { kind: 'OtherClass' })!;
  const missing = { ...situationOf({ observed: { sets: { Voters: null, Readers: null } } }), templates: [] };
  assert.equal(nextStep(missing, plan, { remaining: [], current: null }).kind, 'Wait');
});

test('the run stops if the class or the members are no longer the confirmed ones', () => {
  assert.match(stepIn({ spec }), /^Stop spec.storage.storageClassName has changed/);
  assert.match(stepIn({}, ['db-4'], null, { spec: { replicas: 5 } }), /^Stop db-4 is no longer/);
  const instances = { 1: unbound(1, 'mutated') };
  assert.match(stepIn({ spec, instances }, ['db-1'], 'db-1', { spec }), /^Stop .*StorageClass mutated/);
});
