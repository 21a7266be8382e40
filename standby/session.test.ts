import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiFollow } from '../client/api/replication.ts';
import { unknownAfter } from '../client/calls/retry.ts';
import { QuorateError } from '../client/errors.ts';
import { tokenKeyFrom } from '../node/store/auth/token-key.ts';
import type { Source } from './source.ts';
import { fakeSession } from './testing/fake-session.ts';

test('a session whose source is silent still notices that the standby was promoted', async () => {
  const refusal = new QuorateError('follower', 'this cluster does not follow another cluster');
  for (const error of [refusal, unknownAfter(refusal)]) {
    const session = await fakeSession({
      standby: { changeReplication: () => Promise.reject(error) },
      context: { clock: { wallMs: () => 0, nowMs: () => 0, sleep: async () => {} } },
    });
    await session.sendHeartbeats();
    await assert.rejects(session.reached(8), error);
  }
});

test('a standby of data format 5 receives the token key that an earlier release would send', async () => {
  const secret = Buffer.alloc(32, 7);
  const sent: (string | undefined)[] = [];
  const session = await fakeSession({
    hasEpochs: false,
    standby: {
      followed: async () => ({ auth_revision: 1 }),
      followCluster: async ({ auth }: ApiFollow) => void sent.push(auth?.tokenKey),
    },
    context: { source: { usesClientCertificate: false } as Source },
  });
  await session.setUsers({ isEnabled: true, revision: 2, tokenKey: tokenKeyFrom(secret), users: [], roles: [] });
  assert.deepEqual(sent, [secret.toString('base64')]);
});
