import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { WITH_LEARNER } from '../../http-api/testing/test-member.ts';
import type { EtcdOptions } from '../context.ts';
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
  const peerURLs = ['http://10.0.0.3:2380'];
  const added = await call('Cluster/MemberAdd', 'MemberAddRequest', { peerURLs });
  assert.deepEqual(added['member'], { ID: 2n, name: '', peerURLs, clientURLs: [], isLearner: true });
  await assert.rejects(call('Cluster/MemberAdd', 'MemberAddRequest', { peerURLs }), /Peer URLs already exists$/);
  await call('Cluster/MemberUpdate', 'MemberUpdateRequest', { ID: 2n, peerURLs: ['https://[::1]:99/'] });
  await assert.rejects(call('Cluster/MemberPromote', 'MemberPromoteRequest', { ID: 2n }), /in sync with leader$/);
  await call('Cluster/MemberRemove', 'MemberRemoveRequest', { ID: 2n });
  const changes = member.calls.filter(([name]) => name === 'changeMembership');
  assert.deepEqual(
    changes.map(([, what]) => (what as { change: object }).change),
    [
      { kind: 'AddUnclaimed', peerAddress: '10.0.0.3:2380' },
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
  for (const urls of [
    [],
    ['10.0.0.3:2380'],
    ['http://a:1', 'http://b:1'],
    ['http://a'],
    ['xhttp://a:1'],
    ['unix://a:1'],
    ['http://a:1/path'],
  ]) {
    await assert.rejects(add(...urls), /^Error: 3 etcdserver: given member URLs are invalid$/);
  }
  await assert.rejects(add(`http://${'a'.repeat(256)}:1`), /given member URLs are invalid$/);
  await assert.rejects(
    call('Cluster/MemberRemove', 'MemberRemoveRequest', { ID: 2n ** 63n }),
    /^Error: 5 etcdserver: member not found$/,
  );
});

/** A member of `quorate etcd` that accepts every change. */
async function withEtcdFlags(t: TestContext, flags: Partial<EtcdOptions['reconfiguration']> = {}) {
  const reconfiguration = { strictReconfigCheck: false, maxLearners: null, connectedMs: () => null, ...flags };
  const { call, member } = await startTestEtcd(t, { reconfiguration });
  member.shownMembership = WITH_LEARNER;
  const { mock } = t.mock.method(member, 'changeMembership', async () => ({ id: 2, configIndex: 9 }));
  const add = (isLearner = false, peerURLs = ['http://a:1']) =>
    call('Cluster/MemberAdd', 'MemberAddRequest', { peerURLs, isLearner });
  return { call, member, mock, add };
}

test("with etcd's flags, a member is added as a voter unless it is a learner, with up to eight sorted URLs", async (t) => {
  const { add, mock } = await withEtcdFlags(t);
  const peerUrls = Array.from({ length: 9 }, (_, at) => `http://h${at}:1`);
  await assert.rejects(add(false, peerUrls), /given member URLs are invalid$/);
  peerUrls.pop();
  for (const isLearner of [true, false]) await add(isLearner, peerUrls.toReversed());
  const change = { kind: 'AddUnclaimed', peerAddress: 'h0:1', peerUrls };
  assert.deepEqual(
    mock.calls.map(({ arguments: [sent] }) => sent),
    [change, { ...change, addedAsVoter: true }],
  );
});

test('--max-learners limits learners but not voters, and only a learner can be promoted', async (t) => {
  const { call, member, add } = await withEtcdFlags(t, { maxLearners: 1 });
  const promote = (ID: bigint) => call('Cluster/MemberPromote', 'MemberPromoteRequest', { ID });
  await assert.rejects(add(true), /too many learner members in cluster$/);
  await add(false);
  await promote(2n);
  await assert.rejects(promote(1n), /can only promote a learner member$/);
  member.shownMembership = { ...WITH_LEARNER, voters: [1, 2] };
  await add(true);
});

test('the strict check refuses changes to an unstable cluster, and leaves a parked member to the leader', async (t) => {
  for (const strictReconfigCheck of [true, false]) {
    const { call, member, add } = await withEtcdFlags(t, {
      strictReconfigCheck,
      connectedMs: (id) => (id === 2 ? 1 : null),
    });
    member.shownMembership = { ...WITH_LEARNER, voters: [1, 2, 3] };
    const remove = (ID: bigint) => call('Cluster/MemberRemove', 'MemberRemoveRequest', { ID });
    await remove(3n);
    for (const change of [add, () => remove(2n)])
      await (strictReconfigCheck ? assert.rejects(change(), /unhealthy cluster$/) : change());
    member.statusChange = { membership: null };
    await add();
    member.statusChange = {};
    member.parked = { reason: 'NoData', message: 'empty' };
    await add();
  }
});

test("a change is retried only with etcd's flags, and only after a transient error", async (t) => {
  const flagged = await withEtcdFlags(t);
  const plain = await startTestEtcd(t);
  const plainMock = t.mock.method(plain.member, 'changeMembership').mock;
  for (const [{ call }, mock, code] of [
    [flagged, flagged.mock, 'last_voter'],
    [plain, plainMock, 'configuration_pending'],
  ] as const) {
    mock.mockImplementation(() => Promise.reject(new RequestError(code, '')));
    await assert.rejects(
      call('Cluster/MemberRemove', 'MemberRemoveRequest', { ID: 2n }),
      /not enough started members$/,
    );
    assert.equal(mock.callCount(), 1, code);
  }
});

test('the local member list needs no quorum, shows the best known URLs, and is empty while parked', async (t) => {
  const { call, member } = await startTestEtcd(t);
  member.failure = new RequestError('no_leader', 'no leader');
  const shown = { name: 'm', peerAddress: 'h:1', incarnation: '', isVoter: false, clientUrl: null };
  const members = [
    { ...shown, id: 1, isVoter: true, clientUrl: 'http://own', otherClientUrls: ['http://other'] },
    { ...shown, id: 2, clientUrls: ['http://stored'], seenClientUrls: ['http://seen'], addedAsVoter: true as const },
    { ...shown, id: 3, seenClientUrls: ['http://seen'], peerUrls: ['https://h:1', 'https://h:2'] },
  ];
  member.statusChange = { membership: { ...WITH_LEARNER, members } };
  const list = async (linearizable = false) =>
    (await call('Cluster/MemberList', 'MemberListRequest', { linearizable }))['members'];
  assert.deepEqual(await list(), [
    { ID: 1n, name: 'm', peerURLs: ['http://h:1'], clientURLs: ['http://own', 'http://other'], isLearner: false },
    { ID: 2n, name: 'm', peerURLs: ['http://h:1'], clientURLs: ['http://stored'], isLearner: false },
    { ID: 3n, name: 'm', peerURLs: ['https://h:1', 'https://h:2'], clientURLs: ['http://seen'], isLearner: true },
  ]);
  await assert.rejects(list(true), /no leader/);
  member.parked = { reason: 'NoData', message: 'empty' };
  assert.deepEqual(await list(), []);
});
