import assert from 'node:assert/strict';
import test from 'node:test';
import { testClient } from '../../admission/testing/test-admission.ts';
import { startTestMember } from '../../http-api/testing/test-member.ts';
import { clientIn } from '../../store/cluster/auth/proposer.ts';
import type { AuthChange } from '../../store/commands/auth-state.ts';
import { put } from '../../store/testing/store-under-test.ts';
import type { Command } from '../../store/types.ts';
import { LONG_TIMEOUT } from '../testing/test-cluster.ts';
import { AuthorizedMember } from './authorized-member.ts';
import { SimpleTokens } from './user-tokens.ts';

test('a keep-alive does not scan the keys of a large lease, but still needs permission for all of them', async (t) => {
  const member = await startTestMember(t);
  const propose = (command: Command) => member.propose(command, { ...LONG_TIMEOUT, proposer: clientIn(member.auth()) });
  const changes: AuthChange[] = [
    ...['root', 'app'].flatMap((name): AuthChange[] => [
      { kind: 'AddUser', name, passwordHash: null },
      { kind: 'AddRole', name },
      { kind: 'GrantRole', name, role: name },
    ]),
    { kind: 'GrantPermission', name: 'app', permission: { right: 'Write', key: btoa('a'), rangeEnd: btoa('b') } },
    { kind: 'Enable', tokenKey: 'AA==' },
  ];
  for (const change of changes) await propose({ kind: 'ChangeAuth', change });
  await propose({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
  for (let n = 0; n < 100; n += 1) await propose(put(`a${n}`, '', { lease: 7n }));
  const request = member.admission.begin(testClient(member.admission), 'KeepAlive');
  const credentials = {
    token: () => undefined,
    certificateName: () => 'app',
    nowMs: () => 0,
    tokens: new SimpleTokens(),
  };
  const keepAlive = () =>
    new AuthorizedMember(member, credentials, request).perform('keepAlive', 7n, { timeoutMs: 1000, request });
  await keepAlive();
  assert.equal(request.rowsScanned, 0);
  await propose(put('b', '', { lease: 7n }));
  await assert.rejects(keepAlive(), { code: 'permission_denied' });
});
