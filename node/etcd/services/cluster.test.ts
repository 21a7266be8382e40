import assert from 'node:assert/strict';
import test from 'node:test';
import { RequestError } from '../../runtime/request-error.ts';
import { startTestEtcd } from '../testing/start-test-etcd.ts';

test('members are added by address only, and membership changes reach the member', async (t) => {
  const { call, member } = await startTestEtcd(t);
  const response = await call('Cluster/MemberList', 'MemberListRequest', { linearizable: true });
  assert.deepEqual(response['members'][0], {
    ID: 1n,
    name: 'm1',
    peerURLs: ['http://10.0.0.1:2380'],
    clientURLs: ['http://127.0.0.1:2379'],
    isLearner: false,
  });
  await call('Cluster/MemberAdd', 'MemberAddRequest', { peerURLs: ['http://10.0.0.3:2380'], isLearner: true });
  await call('Cluster/MemberUpdate', 'MemberUpdateRequest', { ID: 2n, peerURLs: ['https://[::1]:99/'] });
  await assert.rejects(call('Cluster/MemberPromote', 'MemberPromoteRequest', { ID: 2n }), /in sync with leader$/);
  await call('Cluster/MemberRemove', 'MemberRemoveRequest', { ID: 2n });
  const changes = member.calls.filter(([name]) => name === 'changeMembership');
  assert.deepEqual(
    changes.map(([, what]) => (what as { change: object }).change),
    [
      { kind: 'AddUnclaimed', peerAddress: '10.0.0.3:2380' },
      { kind: 'UpdateAddress', id: 2, peerAddress: '[::1]:99' },
      { kind: 'Promote', id: 2 },
      { kind: 'Remove', id: 2 },
    ],
  );
});

test('without the strict check, a change waits for a new leader to settle, but still needs a quorum', async (t) => {
  const reconfiguration = { strictReconfigCheck: false, maxLearners: null, connectedMs: () => 0 };
  const { call, member } = await startTestEtcd(t, { reconfiguration, electionTimeoutMs: 100 });
  const { mock } = t.mock.method(member, 'changeMembership', async () => ({ id: 2, configIndex: 9 }));
  const remove = () => call('Cluster/MemberRemove', 'MemberRemoveRequest', { ID: 2n });
  mock.mockImplementationOnce(() => Promise.reject(new RequestError('configuration_pending', '')), 0);
  mock.mockImplementationOnce(() => Promise.reject(new RequestError('quorum_at_risk', '')), 1);
  await remove();
  assert.equal(mock.callCount(), 3);

  mock.mockImplementation(() => Promise.reject(new RequestError('quorum_at_risk', '')));
  await assert.rejects(remove(), /not enough started members$/);
});

test('with the strict check, a voter that responds late once does not fail a removal', async (t) => {
  const reconfiguration = { strictReconfigCheck: true, maxLearners: null, connectedMs: () => 60_000 };
  const { call, member } = await startTestEtcd(t, { reconfiguration });
  const { mock } = t.mock.method(member, 'changeMembership', async () => ({ id: 2, configIndex: 9 }));
  mock.mockImplementationOnce(() => Promise.reject(new RequestError('quorum_at_risk', '')));
  await call('Cluster/MemberRemove', 'MemberRemoveRequest', { ID: 2n });
  assert.equal(mock.callCount(), 2);
});

test('invalid peer URLs and member IDs are rejected', async (t) => {
  const { call } = await startTestEtcd(t);
  const add = (...peerURLs: string[]): Promise<unknown> => call('Cluster/MemberAdd', 'MemberAddRequest', { peerURLs });
  for (const urls of [[], ['10.0.0.3:2380'], ['http://a:1', 'http://b:1'], ['http://a'], ['http://a:1/path']]) {
    await assert.rejects(add(...urls), /^Error: 3 etcdserver: given member URLs are invalid$/);
  }
  await assert.rejects(add(`http://${'a'.repeat(256)}:1`), /given member URLs are invalid$/);
  await assert.rejects(
    call('Cluster/MemberRemove', 'MemberRemoveRequest', { ID: 2n ** 63n }),
    /^Error: 5 etcdserver: member not found$/,
  );
});
