import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REVISION_GAP } from '../node/formats/revision-clock.ts';
import { type FailoverOptions, failOver } from './failover.ts';

/** Fails over a cluster that has no source, by default of data format 5. */
async function failOverAt(revision: number, source: object | null, status: object = {}): Promise<string[]> {
  const messages: string[] = [];
  const standby = {
    status: async () => ({ cluster_format: 5, ...status }),
    followed: async () => ({ source: null, revision, compacted_revision: 0, auth_revision: 1 }),
  };
  await failOver({ standby, source, onMessage: (text: string) => messages.push(text) } as unknown as FailoverOptions);
  return messages;
}

test('a failover can be run again, but a cluster that never followed fences nothing', async () => {
  assert.match((await failOverAt(REVISION_GAP + 9, null)).join(), /already accepts writes/);
  await assert.rejects(failOverAt(9, {}), /not a standby/);
});

test('an address is not fenced if the cluster has no record of its source', async () => {
  await assert.rejects(failOverAt(REVISION_GAP + 9, {}), /cannot be verified and was not fenced/);
});

test('the revision gap of a restore is not taken for a promotion', async () => {
  for (const status of [{ cluster_format: 4 }, { cluster_format: 6 }, { founding: { snapshot_path: 'backup' } }])
    await assert.rejects(failOverAt(REVISION_GAP + 9, null, status), /not a standby/);
});
