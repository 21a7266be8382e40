import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../../client/api/status.ts';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { instanceOf, reportedStatusOf, settledOf } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { describeFormer } from './former-cluster.ts';

/** @param reports null for a member that does not respond. The first member is the leader. */
function describe(
  reports: readonly (Partial<ApiStatus> | null)[],
  known: Parameters<typeof describeFormer>[1] = {},
  spec: RaftClusterSpecInput = {},
) {
  const instances = reports.map((change, ordinal) =>
    instanceOf(ordinal, { report: change && { kind: 'Responded', status: reportedStatusOf(ordinal, change) } }),
  );
  return describeFormer(viewOf(settledOf(spec, {}, { instances })), known);
}

const on = { revision: 5, auth_enabled: true };
const off = { revision: 5, auth_enabled: false };

test('the former revision is the highest one that a member reports or an earlier step has recorded', () => {
  const reports = [{ revision: 5 }, { revision: 7 }, { state: 'Parked' }, null] as const;
  assert.equal(describe(reports).revision, 7);
  assert.equal(describe(reports, { revision: 9 }).revision, 9);
});

test('authentication is read from the leader, or else any member, an earlier step or the spec', () => {
  const had = (...given: Parameters<typeof describe>) => describe(...given).hadAuthentication;
  assert.equal(had([off, on]), false);
  assert.equal(had([null, off, on]), true);
  assert.equal(had([null, off], { hadAuthentication: true }), false);
  assert.equal(had([null], { hadAuthentication: true }), true);
  assert.equal(had([null], { hadAuthentication: false }, { authentication: 'Enabled' }), false);
  assert.equal(had([null], {}, { authentication: 'Enabled' }), true);
  assert.equal(had([null]), false);
});
