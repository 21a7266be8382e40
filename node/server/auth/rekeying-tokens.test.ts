import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import test, { type TestContext } from 'node:test';
import { hashAuth } from '../../store/cluster/auth/auth-hash.ts';
import { clientIn } from '../../store/cluster/auth/proposer.ts';
import {
  certificatesNeedRoot,
  hasPrivateKey,
  randomTokenKey,
  standInFor,
  tokenKeyFrom,
} from '../../store/cluster/auth/token-key.ts';
import { startTestCluster } from '../testing/test-cluster.ts';
import { changeAuth, proposeAsRoot } from '../testing/test-users.ts';
import { type RekeyingDependencies, RekeyingTokens } from './rekeying-tokens.ts';
import { SimpleTokens } from './user-tokens.ts';

const secret = Buffer.alloc(32, 7);
const UNMARKED = tokenKeyFrom(Buffer.alloc(48, 7));

async function startWithKey(t: TestContext, tokenKey: string) {
  const machine = (await startTestCluster(t, 1)).machines[0]!;
  machine.stopClock();
  const { member } = machine;
  await changeAuth(
    member,
    { kind: 'AddUser', name: 'root', passwordHash: 'scrypt$x' },
    { kind: 'GrantRole', name: 'root', role: 'root' },
    { kind: 'Enable', tokenKey },
  );
  // An import or an older data format leaves a state without `enabledAt`.
  const { enabledAt: _, ...auth } = member.auth();
  const follow = { kind: 'Follow', revision: member.position().revision, mayLack: false } as const;
  const options = { timeoutMs: 60_000, proposer: clientIn(auth) };
  await member.propose({ ...follow, source: '00000000000000c2', auth }, options);
  await member.propose({ ...follow, source: null, auth: null }, options);
  const before = member.auth();
  const oldToken = new SimpleTokens().issue(before, before.users[0]!, 0);
  const tokensWith = (more: Partial<RekeyingDependencies>): RekeyingTokens =>
    new RekeyingTokens(new SimpleTokens(), {
      member,
      isLeader: () => true,
      randomBytes,
      clock: member.admission.clock,
      log: () => {},
      timeoutMs: 1000,
      ...more,
    });
  return { member, before, oldToken, tokensWith };
}

for (const [what, tokenKey] of [
  ["a key that is derived from etcd's data", tokenKeyFrom(secret)],
  ['a key without the prefix', secret.toString('base64')],
  ['an unmarked random key', UNMARKED],
  ['a stand-in', standInFor(UNMARKED)],
  ['a stand-in without the prefix', standInFor(secret.toString('base64'))],
] as const) {
  test(`${what} verifies no token, and two members replace it once`, async (t) => {
    const { member, before, oldToken, tokensWith } = await startWithKey(t, tokenKey);
    const [first, second] = [tokensWith({}), tokensWith({})];
    for (let round = 0; round < 2; round += 1) {
      assert.throws(() => first.userOf(member.auth(), oldToken, 0, true), { code: 'unauthenticated' });
      await Promise.all([first.prepare(), second.prepare()]);
    }
    const after = member.auth();
    assert.equal(after.revision, before.revision + 1);
    assert.equal(certificatesNeedRoot(after), certificatesNeedRoot(before));
    const token = first.issue(after, before.users[0]!, 0)!;
    assert.equal(second.userOf(after, token, 0, true).name, 'root');
    assert.throws(() => new SimpleTokens().userOf(before, token, 0), { code: 'unauthenticated' });
  });
}

test('a member that becomes the leader replaces the key without waiting for a login', async (t) => {
  const { member, before, tokensWith } = await startWithKey(t, UNMARKED);
  const { mock } = t.mock.method(member, 'propose');
  let isLeader = false;
  let check = (): void => {};
  const after = (_delayMs: number, callback: () => void) => {
    check = callback;
    return { cancel() {} };
  };
  const tokens = tokensWith({ isLeader: () => isLeader, clock: { after } });
  tokens.replaceWhenDue(t.signal);
  assert.equal(mock.callCount(), 0);
  isLeader = true;
  check();
  assert.equal(mock.callCount(), 1);
  await tokens.prepare();
  check();
  assert.equal(mock.callCount(), 1);
  assert.deepEqual([hasPrivateKey(member.auth()), member.auth().users], [true, before.users]);
});

test('a follower rejects the tokens of a key that is not private, and replaces the key at a login', async (t) => {
  const { member, before, oldToken, tokensWith } = await startWithKey(t, UNMARKED);
  const tokens = tokensWith({ isLeader: () => false });
  assert.throws(() => tokens.userOf(before, oldToken, 0, true), { code: 'unauthenticated' });
  await tokens.prepare();
  assert.ok(hasPrivateKey(member.auth()));
});

test('a private key is never replaced, nor is any key while authentication is disabled', async (t) => {
  const { member, before, tokensWith } = await startWithKey(t, randomTokenKey(randomBytes));
  await tokensWith({}).prepare();
  assert.equal(member.auth(), before);
  await changeAuth(member, { kind: 'Enable', tokenKey: standInFor(UNMARKED) }, { kind: 'Disable' });
  await tokensWith({}).prepare();
  assert.equal(member.auth().isEnabled, false);
});

test('a replacement does not undo a concurrent request to disable authentication', async (t) => {
  const { member, tokensWith } = await startWithKey(t, UNMARKED);
  await Promise.all([changeAuth(member, { kind: 'Disable' }), tokensWith({}).prepare()]);
  assert.deepEqual([member.auth().isEnabled, hasPrivateKey(member.auth())], [false, true]);
});

test('a standby replaces its key, and still has the users and the auth revision of its source', async (t) => {
  const { member, before, tokensWith } = await startWithKey(t, UNMARKED);
  await proposeAsRoot(member, { kind: 'Follow', source: 'c2', revision: null, mayLack: false, auth: null });
  const replication = member.replication();
  await tokensWith({}).prepare();
  assert.ok(hasPrivateKey(member.auth()));
  assert.deepEqual([hashAuth(member.auth()), member.replication()], [hashAuth(before), replication]);
});
