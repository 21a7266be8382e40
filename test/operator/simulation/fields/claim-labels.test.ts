import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findClaim } from '../pods.ts';
import { createStage } from '../run.ts';
import { NAME } from '../stored-cluster.ts';

test('commonMetadata neither changes nor removes a label that a claim has from claimLabels', async () => {
  const { store, editSpec, settle } = createStage();
  const readAfter = async (labels: Readonly<Record<string, string>> | null) => {
    editSpec({ commonMetadata: { labels } });
    await settle();
    const { team, tier } = findClaim(store, `${NAME}-0`)!.metadata.labels!;
    return [team, tier];
  };
  editSpec({ replicas: 1, storage: { claimLabels: { team: 'own' } } });
  assert.deepEqual(await readAfter({ team: 'common' }), ['own', undefined]);
  editSpec({ storage: { claimLabels: { tier: 'late' } } });
  assert.deepEqual(await readAfter({ tier: 'late' }), ['own', 'late']);
  assert.deepEqual(await readAfter(null), ['own', undefined]);
});
