import assert from 'node:assert/strict';
import { test } from 'node:test';
import { instanceOf, settledOf } from '../observe/testing/healthy.ts';
import { viewOf } from './cluster-view.ts';
import {
  certificateAdvice,
  describeUnreachable,
  hasCertificateError,
  isElectionStuck,
  isIsolated,
  listUnreachableVoters,
  presumeVoters,
  unreachableAdvice,
} from './connectivity.ts';
import {
  assertCases,
  combine,
  down,
  expiredCertificate,
  lostNode,
  noQuorum,
  podless,
  secondsAgo,
  viewScene,
  withVoters,
  withWarning,
} from './testing/scene.ts';

test('without a quorum, the voters are those that the status lists, or else the desired ordinals', () => {
  const presumed = (...roles: readonly ('Leader' | 'Follower' | 'Learner')[]) => {
    const members = roles.map((role, ordinal) => ({ name: `db-${ordinal}`, role, ready: false }));
    const instances = [0, 1, 2, 3].map((ordinal) => instanceOf(ordinal));
    return presumeVoters(viewOf(settledOf({}, { members }, { instances, configuration: null }))).map(
      ({ name }) => name,
    );
  };
  assert.deepEqual(presumed('Follower', 'Learner', 'Follower', 'Leader'), ['db-0', 'db-2', 'db-3']);
  assert.deepEqual(presumed(), ['db-0', 'db-1', 'db-2']);
});

test('an election is stuck once a quorum of voters has run for long enough without a leader', () => {
  const missing = { otherPod: null, otherReport: null };
  const leaderless = { pod: { isReady: false, readyChangedMs: secondsAgo(60) } };
  assertCases(isElectionStuck, combine(noQuorum, leaderless), {
    'unready for 60 s': [true],
    'unready for 59 s': [false, { pod: { readyChangedMs: secondsAgo(59) } }],
    'never ready in 59 s': [false, { pod: { readyChangedMs: null, createdMs: secondsAgo(59) } }],
    ready: [false, { pod: { isReady: true } }],
    'without a pod': [false, podless],
    'not responding': [false, down],
    'a quorum responds': [false, withVoters(0, 1, 2)],
    'two voters run': [true, { otherReport: null }],
    'one voter runs': [false, { otherReport: null, leader: null }],
    'a voter started 29 s ago': [false, { otherPod: { createdMs: secondsAgo(29) } }],
    'a voter started 30 s ago': [true, { otherPod: { createdMs: secondsAgo(30) } }],
    'a voter is terminating': [false, { otherPod: { deletionDueMs: 0 } }],
    'a voter is terminating on a lost node': [true, { otherPod: { deletionDueMs: 0, node: lostNode } }],
    'a voter is between pods': [false, missing],
  });
});

test('an election does not wait for a voter whose pod is refused', () => {
  const [view] = viewScene(noQuorum, podless, withWarning('PodRefused'), { otherPod: { isReady: false } });
  assert.equal(isElectionStuck(view, view.instances[1]!), true);
});

test('a closed connection is a certificate error only while the pod is ready', () => {
  const closed = { instance: { report: { kind: 'Unreachable', error: 'EOF', tlsFailure: 'Closed' } } } as const;
  assertCases((_, instance) => hasCertificateError(instance), expiredCertificate, {
    'expired and unready': [true, down],
    'expired and terminating': [false, { pod: { deletionDueMs: 0 } }],
    'closed and ready': [true, closed],
    'closed and unready': [false, closed, down],
  });
  const fix = 'renew the certificate in its Secret, or correct spec.tls.client';
  assertCases((_, instance) => certificateAdvice(instance), expiredCertificate, {
    expired: [`the TLS handshake with db-2 fails (certificate has expired): ${fix}`],
    closed: [
      `the TLS handshake with db-2 fails (EOF): check whether a service mesh blocks the operator from port 2379, ${fix}`,
      closed,
    ],
  });
});

test('a running member is isolated after a minute in which it and the leader have not found each other', () => {
  const alone = {
    pod: { isReady: false, readyChangedMs: secondsAgo(60) },
    report: { leader: 0 },
    peer: { last_contact_ms: 10_000 },
  };
  assertCases(isIsolated, alone, {
    'unready for 60 s': [true],
    'never contacted': [true, { peer: { last_contact_ms: null } }],
    'unready for 59 s': [false, { pod: { readyChangedMs: secondsAgo(59) } }],
    'never ready in 59 s': [false, { pod: { readyChangedMs: null, createdMs: secondsAgo(59) } }],
    'the leader reaches it': [false, { peer: { last_contact_ms: 9999 } }],
    'it knows the leader': [false, { report: { leader: 1 } }],
    ready: [false, { pod: { isReady: true } }],
    parked: [false, { report: { state: 'Parked' } }],
    'not responding': [false, down],
    'without a pod': [false, podless],
    'not in the configuration': [false, withVoters(0, 1)],
  });
});

test('the advice for unreachable members quotes each error without the parts that vary', () => {
  const report = { kind: 'Unreachable', error: 'connect ETIMEDOUT 10.0.0.7:2379' } as const;
  const unreachable = listUnreachableVoters(viewScene({ otherReport: null, instance: { report } })[0]);
  assert.equal(
    describeUnreachable(unreachable),
    'the operator cannot reach port 2379 of db-1 and db-2, whose pods are ready',
  );
  const [first, second, network, rollout] = unreachableAdvice(unreachable);
  assert.equal(first, 'the request to db-1 fails: no response');
  assert.equal(second, 'the request to db-2 fails: connect ETIMEDOUT ADDRESS');
  assert.match(network!, /NetworkPolicy or a service mesh blocks the operator from ports 2379 and 2381/);
  assert.match(rollout!, /set spec\.updateStrategy\.type to Manual/);
});
