import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  configurationOf,
  instanceOf,
  memberOf,
  peerOf,
  reportedStatusOf,
  settledOf,
} from '../../observe/testing/healthy.ts';
import type { Observed } from '../../observe/types.ts';
import { isConfigured, viewOf } from '../../view/cluster-view.ts';
import { type InstanceChange, type Scene, testRule } from '../testing/rule-cases.ts';
import { finishJoins } from './finish-joins.ts';

test('a learner is promoted only if a quorum of the larger configuration would be healthy', () => {
  const outcomeWithout = (...down: readonly number[]) => {
    const leader = reportedStatusOf(0, { peers: [2, 3, 4].map(peerOf), last_index: 9 });
    const instances = [
      instanceOf(0, { report: { kind: 'Responded', status: leader } }),
      ...[1, 2, 3].map((ordinal) => instanceOf(ordinal, down.includes(ordinal) ? { report: null } : {})),
    ];
    const voters = configurationOf(3);
    const configuration = { ...voters, members: [...voters.members, memberOf(3, { role: 'Learner' })] };
    const target = { replicas: 5, readReplicas: 0, generation: 1 };
    const view = viewOf(settledOf({ replicas: 5 }, { target }, { instances, configuration }));
    assert.ok(isConfigured(view));
    return JSON.stringify(finishJoins(view));
  };
  assert.match(outcomeWithout(2), /"kind":"Promote"/);
  assert.match(outcomeWithout(1, 2), /db-3 is not promoted yet: only 2 of 4 voters would be healthy/);
});

const added = (change: InstanceChange, spec = { replicas: 5 }): Scene => ({
  spec,
  learners: ['db-3'],
  changes: { 'db-3': { isEmpty: true, ...change } },
});
const marked = { volume: { memberId: 4 } };
const joining: InstanceChange = { reports: { state: 'Joining' } };
const pair = { voters: 1, learners: ['db-1', 'db-2'] };
const staleBudget = (minAvailable: number): Partial<Observed> => ({
  refused: [{ kind: 'PodDisruptionBudget', name: 'db', task: 'change', errorMessage: 'denied', advice: '' }],
  pdb: { minAvailable, disruptionsAllowed: 1 },
});

testRule(finishJoins, {
  'an added member joins once its volume has the member ID': [added(marked), 'Join db-3: it was added as member 4'],
  'an added member does not join before its volume has the member ID': [
    added({}),
    'the volume of db-3 is not marked yet | db-3 must catch up before promotion',
  ],
  'another data directory does not join in place of the added one': [
    added({ ...marked, reports: { incarnation: 'new' } }),
    'db-3 must catch up before promotion',
  ],
  'a surplus learner neither joins nor is promoted': [added(marked, { replicas: 3 }), null],
  'an empty voter is never told to join': [{ changes: { 'db-2': { isEmpty: true, volume: { memberId: 3 } } } }, null],
  'a learner whose data differs is not promoted': [
    {
      voters: 2,
      learners: ['db-2'],
      observed: { comparison: { kind: 'Differs', members: ['db-2'], isDecided: true } },
    },
    null,
  ],
  'a second voter is promoted alone if the spec asks for two': [
    { spec: { replicas: 2 }, voters: 1, learners: ['db-1'] },
    'Promote db-1: the learner has caught up',
  ],
  'a pair of learners is promoted together': [
    pair,
    'SetVoters db-1, db-2: both learners have caught up and are promoted in one joint change',
  ],
  'a pair is not promoted while one learner is behind': [
    { ...pair, changes: { 'db-2': joining } },
    'db-2 must catch up before promotion',
  ],
  'a pair is not promoted while the only voter is stopping': [
    { ...pair, changes: { 'db-0': { pod: { deletionDueMs: 0 } } } },
    'the only voter is not healthy',
  ],
  'a pair is not promoted while the budget cannot be raised for three voters': [
    { ...pair, observed: staleBudget(1) },
    'db-1, db-2 cannot be promoted yet: the PodDisruptionBudget would allow a drain to break the quorum of 3 voters',
  ],
  'a learner is promoted if the budget that cannot be raised already suffices': [
    { voters: 2, learners: ['db-2'], observed: staleBudget(2) },
    'Promote db-2: the learner has caught up',
  ],
  'a learner that is behind does not delay one that has caught up': [
    { spec: { replicas: 5 }, learners: ['db-3', 'db-4'], changes: { 'db-3': joining } },
    'Promote db-4: the learner has caught up',
  ],
});
