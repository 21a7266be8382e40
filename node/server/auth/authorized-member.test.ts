/** Tests that a permission is checked in the state in which an operation takes effect, and not in an earlier one. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { testClient } from '../../admission/testing/test-admission.ts';
import { rangeOf } from '../../store/reads/range-of.ts';
import { put } from '../../store/testing/store-under-test.ts';
import { PATIENT, startTestCluster, type TestMachine } from '../testing/test-cluster.ts';
import { changeAuth, ENABLE, proposeAsRoot, rootUser } from '../testing/test-users.ts';
import type { Member } from '../types.ts';
import { AuthorizedMember } from './authorized-member.ts';
import { SimpleTokens } from './user-tokens.ts';

const KEY = rangeOf({ key: Buffer.from('k'), rangeEnd: null });
const LEARNER = { kind: 'AddLearner', name: 'm4', peerAddress: 'm4:2380', incarnation: '4'.repeat(32) } as const;
const REVOKE_ROOT = { kind: 'RevokeRole', name: 'ann', role: 'root' } as const;

function callerOf(member: Member, user: string | null): AuthorizedMember {
  const credentials = {
    token: () => undefined,
    certificateName: () => user,
    nowMs: () => 0,
    tokens: new SimpleTokens(),
  };
  return new AuthorizedMember(member, credentials, member.admission.begin(testClient(member.admission), 'Test'));
}

/** Starts three members. The follower receives no more entries after `lag`, until `heal`. */
async function startWithFollower(t: TestContext) {
  const { machines, network } = await startTestCluster(t, 3);
  const isLeader = ({ member, id }: TestMachine): boolean => member.position().leader === id;
  const leader = machines.find(isLeader)!.member;
  const follower = machines.find((machine) => !isLeader(machine))!;
  await changeAuth(leader, ...rootUser('root'), ...rootUser('ann'));
  const lag = async (): Promise<void> => {
    await follower.member.readBarrier(PATIENT);
    network.links.set(follower.id, 'Lagging');
  };
  return { leader, follower, lag, heal: () => network.links.clear() };
}

test('a restarting member gives no snapshot to an anonymous client once it learns that authentication is enabled', async (t) => {
  const { leader, follower, lag, heal } = await startWithFollower(t);
  await lag();
  await follower.member.stop();
  await changeAuth(leader, ENABLE);
  await follower.start();
  const opening = callerOf(follower.member, null).openSnapshot();
  heal();
  await assert.rejects(opening, { code: 'unauthenticated' });
});

test('a lagging member neither compacts nor changes the membership for an anonymous client', async (t) => {
  const { leader, follower, lag, heal } = await startWithFollower(t);
  await proposeAsRoot(leader, put('k', 'v'));
  await lag();
  await changeAuth(leader, ENABLE);
  const anonymous = callerOf(follower.member, null);
  const outcomes = Promise.allSettled([
    anonymous.propose({ kind: 'Compact', revision: 2 }, PATIENT),
    anonymous.changeMembership(LEARNER, null, PATIENT),
  ]);
  heal();
  await outcomes;
  const { compactedRevision, membership } = leader.position();
  assert.deepEqual([compactedRevision > 0, membership!.members.length], [false, 3]);
});

test('a lagging member does not read, write or change the membership for a user whose role was revoked', async (t) => {
  const { leader, follower, lag, heal } = await startWithFollower(t);
  await changeAuth(leader, ENABLE);
  await lag();
  await changeAuth(leader, REVOKE_ROOT);
  const ann = callerOf(follower.member, 'ann');
  const outcomes = Promise.all([
    ann.propose(put('k', 'v'), PATIENT),
    assert.rejects(ann.range(KEY, { ...PATIENT, consistency: 'linearizable' }), { code: 'permission_denied' }),
    assert.rejects(ann.changeMembership(LEARNER, null, PATIENT), { code: 'permission_denied' }),
  ]);
  heal();
  const [written] = await outcomes;
  assert.equal(written.kind === 'Failed' && written.code, 'auth_outdated');
  assert.equal(leader.position().membership!.members.length, 3);
});

test('a write is rejected if its permission is revoked while the member checks its lease', async (t) => {
  const { leader, follower, lag, heal } = await startWithFollower(t);
  const keys = { key: btoa('k'), rangeEnd: null };
  await changeAuth(
    leader,
    REVOKE_ROOT,
    { kind: 'AddRole', name: 'writer' },
    { kind: 'GrantPermission', name: 'writer', permission: { right: 'Write', ...keys } },
    { kind: 'GrantRole', name: 'ann', role: 'writer' },
    ENABLE,
  );
  await proposeAsRoot(leader, { kind: 'LeaseGrant', id: 7n, ttlSeconds: 600 });
  await lag();
  await changeAuth(leader, { kind: 'RevokePermission', name: 'writer', ...keys });
  const writing = callerOf(follower.member, 'ann').propose(put('k', 'v', { lease: 7n }), PATIENT);
  heal();
  const written = await writing;
  assert.equal(written.kind === 'Failed' && written.code, 'auth_outdated');
});
