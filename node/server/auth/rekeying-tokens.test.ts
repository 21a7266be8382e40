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
const MIXED = ['0.12.0', '0.11.0'];
const UPGRADED = ['0.12.0', '1.0.0'];

async function startWithKey(t: TestContext, tokenKey: string, passwordHash = 'scrypt$x') {
  const machine = (await startTestCluster(t, 1)).machines[0]!;
  machine.stopClock();
  const { member } = machine;
  await changeAuth(
    member,
    { kind: 'AddUser', name: 'root', passwordHash },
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
      isRestored: () => false,
      isLeader: () => true,
      peerReleases: () => UPGRADED,
      randomBytes,
      clock: member.admission.clock,
      log: () => {},
      timeoutMs: 1000,
      ...more,
    });
  return { member, before, oldToken, tokensWith };
}

for (const [cluster, tokenKey, passwordHash, isRestored, isReplaced] of [
  ["has one of etcd's password hashes", tokenKeyFrom(secret), '$2a$10$x', false, true],
  ['was restored, and has new passwords', secret.toString('base64'), 'scrypt$x', true, true],
  ['has a stand-in', standInFor(UNMARKED), 'scrypt$x', false, true],
  ['has a stand-in without the prefix', standInFor(secret.toString('base64')), 'scrypt$x', false, true],
  ['was never imported', tokenKeyFrom(secret), 'scrypt$x', false, false],
  ['has a random key', UNMARKED, '$2a$10$x', false, false],
  ["was restored with its source's key", UNMARKED, 'scrypt$x', true, true],
] as const) {
  test(`during an upgrade, a cluster that ${cluster} ${isReplaced ? 'replaces its key once' : 'keeps its tokens'}`, async (t) => {
    const { member, before, oldToken, tokensWith } = await startWithKey(t, tokenKey, passwordHash);
    const root = before.users[0]!;
    const [first, second] = [0, 1].map(() => tokensWith({ isRestored: () => isRestored, peerReleases: () => MIXED }));
    const useOldToken = () => first!.userOf(member.auth(), oldToken, 0, true);
    for (let round = 0; round < 2; round += 1) {
      if (isReplaced) assert.throws(useOldToken, { code: 'unauthenticated' });
      else assert.equal(useOldToken(), root);
      await Promise.all([first!.prepare(), second!.prepare()]);
    }
    const after = member.auth();
    assert.equal(after.revision, before.revision + Number(isReplaced));
    assert.equal(certificatesNeedRoot(after), certificatesNeedRoot(before));
    assert.equal(second!.userOf(after, first!.issue(after, root, 0)!, 0, true).name, 'root');
  });
}

test('the leader replaces an unmarked key once all members are known to be upgraded', async (t) => {
  const { member, before, oldToken, tokensWith } = await startWithKey(t, UNMARKED);
  const { mock } = t.mock.method(member, 'propose');
  let releases: readonly string[] | null = null;
  let check = (): void => {};
  const after = (_delayMs: number, callback: () => void) => {
    check = callback;
    return { cancel() {} };
  };
  const tokens = tokensWith({ peerReleases: () => releases, clock: { after } });
  tokens.replaceWhenDue(t.signal);
  releases = ['0.12.0', '0.9.0'];
  check();
  assert.equal(mock.callCount(), 0);
  assert.equal(tokens.userOf(member.auth(), oldToken, 0, true).name, 'root');
  releases = UPGRADED;
  check();
  assert.equal(mock.callCount(), 1);
  await tokens.prepare();
  check();
  assert.equal(mock.callCount(), 1);
  assert.deepEqual([hasPrivateKey(member.auth()), member.auth().users], [true, before.users]);
  assert.throws(() => tokens.userOf(member.auth(), oldToken, 0, true), { code: 'unauthenticated' });
});

test("a restored cluster rejects its source's tokens, and replaces its key, while a member is down", async (t) => {
  const { member, before, oldToken, tokensWith } = await startWithKey(t, UNMARKED);
  const tokens = tokensWith({ isRestored: () => true, peerReleases: () => null });
  assert.throws(() => tokens.userOf(before, oldToken, 0, true), { code: 'unauthenticated' });
  await tokens.prepare();
  const token = tokens.issue(member.auth(), before.users[0]!, 0)!;
  assert.equal(tokens.userOf(member.auth(), token, 0, true).name, 'root');
  assert.throws(() => new SimpleTokens().userOf(before, token, 0), { code: 'unauthenticated' });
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
