import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import test from 'node:test';
import { startTestMember } from '../../http-api/testing/test-member.ts';
import { BY_MEMBER } from '../../store/auth/proposer.ts';
import { certificatesNeedRoot, randomTokenKey, tokenKeyFrom } from '../../store/auth/token-key.ts';
import { PATIENT } from '../testing/test-cluster.ts';
import { RekeyingTokens } from './rekeying-tokens.ts';
import { SimpleTokens } from './user-tokens.ts';

const secret = Buffer.alloc(32, 7);

for (const [cluster, tokenKey, passwordHash, isRestored, isReplaced] of [
  ["has one of etcd's password hashes", tokenKeyFrom(secret), '$2a$10$x', false, true],
  ['was restored, and has new passwords', secret.toString('base64'), 'scrypt$x', true, true],
  ['was never imported', tokenKeyFrom(secret), 'scrypt$x', false, false],
  ['has a random key', randomTokenKey(randomBytes), '$2a$10$x', true, false],
] as const) {
  test(`a cluster that ${cluster} ${isReplaced ? 'replaces its key once' : 'keeps its tokens'}`, async (t) => {
    const member = await startTestMember(t);
    member.machine.stopClock();
    for (const change of [
      { kind: 'AddUser', name: 'root', passwordHash },
      { kind: 'GrantRole', name: 'root', role: 'root' },
      { kind: 'Enable', tokenKey },
    ] as const) {
      await member.propose({ kind: 'ChangeAuth', change }, { ...PATIENT, proposer: BY_MEMBER });
    }
    const before = member.auth();
    const root = before.users[0]!;
    const dependencies = { member, isRestored: () => isRestored, randomBytes, timeoutMs: 1000 };
    const [first, second] = [0, 1].map(() => new RekeyingTokens(new SimpleTokens(), dependencies));
    const useOldToken = () => first!.userOf(member.auth(), new SimpleTokens().issue(before, root, 0), 0, true);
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
