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
import { isConfigured, viewOf } from '../../view/cluster-view.ts';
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
