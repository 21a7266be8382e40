import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decisionOf, observedOf } from '../../observe/testing/healthy.ts';
import type { Observed } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { statusOf } from '../status-of.ts';

function listConditions(change: Partial<Observed>) {
  const view = viewOf(observedOf(change));
  return statusOf(view, decisionOf(), view.status).conditions!;
}

test('a quorum in one zone adds a condition, and changes no other', () => {
  const conditions = listConditions({ quorumZone: { name: 'a', voters: ['db-0', 'db-2'] } });
  const added = conditions.find(({ type }) => type === 'SurvivesZoneLoss');
  assert.partialDeepStrictEqual(added, { status: 'False', reason: 'VotersShareZone' });
  assert.match(added!.message, /^db-0 and db-2 run in zone a,/);
  assert.deepEqual(
    conditions.filter((condition) => condition !== added),
    listConditions({}),
  );
});
