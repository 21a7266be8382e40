/** Tests the npm package `etcd3` against real members, including a leader failure. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { Etcd3 } from 'etcd3';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

let cluster: LocalCluster;
let etcd: Etcd3;

before(async () => {
  cluster = await LocalCluster.form(3);
  etcd = new Etcd3({ hosts: cluster.members.map(({ url }) => url) });
});

after(async () => {
  etcd.close();
  await cluster.remove();
});

test('put, get, prefix, count and delete work, and HTTP reads the same data', async () => {
  await etcd.put('fruit/apple').value('red');
  await etcd.put('fruit/pear').value('green');
  assert.equal(await etcd.get('fruit/apple').string(), 'red');
  assert.equal(await etcd.get('absent').string(), null);
  assert.deepEqual(await etcd.getAll().prefix('fruit/').strings(), { 'fruit/apple': 'red', 'fruit/pear': 'green' });
  assert.equal(await etcd.getAll().prefix('fruit/').count(), 2);
  assert.deepEqual(await etcd.getAll().prefix('fruit/').sort('Key', 'Descend').limit(1).keys(), ['fruit/pear']);
  assert.equal((await cluster.client().get('fruit/pear'))?.value, 'green');
  assert.equal((await etcd.delete().prefix('fruit/')).deleted, '2');
});

test('a transaction runs its then or else branch', async () => {
  await etcd.put('account').value('100');
  const spend = (expected: string, left: string) =>
    etcd
      .if('account', 'Value', '==', expected)
      .then(etcd.put('account').value(left))
      .else(etcd.get('account'))
      .commit();
  assert.equal((await spend('100', '60')).succeeded, true);
  const refused = await spend('100', '20');
  assert.equal(refused.succeeded, false);
  assert.equal(String(refused.responses[0]?.response_range.kvs[0]?.value), '60');
});

test('a lease keeps its keys while it is renewed, and deletes them when it is revoked', async () => {
  const lease = etcd.lease(10);
  await lease.put('session').value('here');
  await once(lease, 'keepaliveSucceeded');
  assert.equal(await etcd.get('session').string(), 'here');
  await lease.revoke();
  assert.equal(await etcd.get('session').string(), null);
});

test('a lease expires without keep-alives', async () => {
  const lease = etcd.lease(2, { autoKeepAlive: false });
  await lease.put('forgotten').value('soon gone');
  await until('the key to expire', async () => ((await etcd.get('forgotten').string()) === null ? true : null));
});

test('a lock has one holder at a time', async () => {
  const first = etcd.lock('door');
  await first.acquire();
  await assert.rejects(etcd.lock('door').acquire(), /Failed to acquire a lock on door/);
  await first.release();
  const second = etcd.lock('door');
  await second.acquire();
  await second.release();
});

test('an election picks one leader, and the next after it resigns', async () => {
  const [first, second] = [etcd.election('chair'), etcd.election('chair')];
  const campaign = first.campaign('first');
  await once(campaign, 'elected');
  assert.equal(await second.leader(), 'first');
  const next = second.campaign('second');
  // Subscribe before resigning, because the event may arrive before the response.
  const elected = once(next, 'elected');
  await campaign.resign();
  await elected;
  assert.equal(await first.leader(), 'second');
  await next.resign();
});

test('the members are listed', async () => {
  const { members } = await etcd.cluster.memberList({});
  assert.deepEqual(
    members.map(({ name, clientURLs }) => [name, clientURLs]),
    cluster.members.map(({ name, url }) => [name, [url]]),
  );
});

test('a watch sees every value once and in order while the leader is killed', async () => {
  const watcher = await etcd.watch().key('counter').create();
  const seen: number[] = [];
  watcher.on('put', ({ value }) => seen.push(Number(value)));
  const writes = 60;
  const leader = await cluster.leader();
  for (let n = 1; n <= writes; n += 1) {
    if (n === writes / 3) await cluster.kill(leader);
    // A write with an unknown outcome may have been applied, so check the value.
    await until(`write ${n}`, async () => {
      try {
        await etcd
          .if('counter', 'Value', '==', String(n))
          .else(etcd.put('counter').value(String(n)))
          .commit();
        return true;
      } catch {
        return null;
      }
    });
  }
  await until('all events', async () => (seen.at(-1) === writes ? true : null));
  assert.deepEqual(
    seen,
    Array.from({ length: writes }, (_, n) => n + 1),
  );
  await watcher.cancel();
  cluster.restart(leader);
  await cluster.settled();
});

test('a watch outlives the same password, and reports a new one, which a lease outlives', async (t) => {
  // With one host, a member has applied a change before it gets the next call.
  const hosts = cluster.members[0]!.url;
  const connect = (username?: string): Etcd3 => {
    const client = new Etcd3({ hosts, ...(username && { auth: { username, password: 'old' } }) });
    t.after(() => client.close());
    return client;
  };
  const anonymous = connect();
  for (const name of ['root', 'app']) await (await anonymous.user(name).create('old')).addRole('root');
  await anonymous.auth.authEnable();
  const [root, app] = [connect('root'), connect('app')];
  const watcher = await app.watch().key('secret').create();
  const lease = app.lease(6);
  await once(lease, 'keepaliveSucceeded');

  await root.user('app').setPassword('old');
  const [[{ value }]] = await Promise.all([once(watcher, 'put'), root.put('secret').value('same').exec()]);
  assert.equal(String(value), 'same');

  // No event follows, so the member must end the idle stream on its own.
  const failure = once(watcher, 'error');
  await root.user('app').setPassword('new');
  assert.match((await failure)[0].message, /invalid auth token/);
  await once(lease, 'keepaliveSucceeded');
  lease.release();
  await root.auth.authDisable();
});
