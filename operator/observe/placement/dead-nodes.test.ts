import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../kube/errors.ts';
import { persistentVolumeClaimKind } from '../../kube/kinds.ts';
import type { KubeApi } from '../../kube/types.ts';
import { dryRunDeletion } from './dead-nodes.ts';

const claim = { namespace: 'apps', name: 'data-db-0' };

test('the check whether a claim may be deleted is a dry run, and returns the objection', async (t) => {
  const remove = t.mock.fn<KubeApi['delete']>(async () => 'Accepted');
  assert.equal(await dryRunDeletion({ delete: remove }, persistentVolumeClaimKind, claim), null);
  assert.deepEqual(remove.mock.calls[0]?.arguments.slice(1), [claim, { isDryRun: true }]);
  remove.mock.mockImplementation(() => Promise.reject(new KubeError('Forbidden', 'a policy protects it')));
  assert.equal(await dryRunDeletion({ delete: remove }, persistentVolumeClaimKind, claim), 'a policy protects it');
});
