/**
 * Calls every client method with invalid arguments, and checks that the call fails and the member's keys are unchanged.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi } from '../node/http-api/testing/start-test-api.ts';
import { Client, createClient } from './client.ts';
import { formCluster } from './cluster/bootstrap.ts';
import { joinCluster } from './cluster/join.ts';
import { compare, operation } from './keys/transaction.ts';
import { campaign } from './locks/election.ts';
import { acquireLock, lockHolder } from './locks/lock.ts';

type Name = Exclude<keyof Client, 'endpoints' | 'at' | 'hasConnected' | 'lockOutageTimeoutMs'>;

const incarnation = 'ab'.repeat(16);
const clusterId = '00000000000000c1';
const founders = [{ id: 1, name: 'm', peer_address: 'h:1', incarnation }];

/** Valid arguments for every method, without options. */
const calls: { readonly [Call in Name]: readonly unknown[] } = {
  get: ['kept'],
  put: ['kept', 'overwritten'],
  delete: ['kept'],
  update: ['kept', () => 'overwritten'],
  increment: ['counter', 1],
  deletePrefix: ['kept'],
  deleteAll: [],
  pages: [],
  range: [],
  count: [],
  revisionAt: ['2026-12-18T14:05:00Z'],
  history: ['kept'],
  txn: [{ then: [operation.put('kept', 'overwritten')] }],
  watch: [],
  follow: [],
  grantLease: [60],
  keepAlive: ['7'],
  revokeLease: ['7'],
  lease: ['7'],
  leases: [],
  holdLease: [60],
  compact: [2],
  raiseRevision: [2],
  status: [],
  statuses: [],
  cluster: [],
  leaderView: [],
  bootstrap: [{ cluster_id: clusterId, founders }],
  join: [{ cluster_id: clusterId, member_id: 1, incarnation, peers: [{ id: 1, peer_address: 'h', incarnation }] }],
  addMember: [{ name: 'm3', peer_address: 'h:3', incarnation }],
  promoteMember: [3, {}],
  removeMember: [3, {}],
  replaceVoters: [{ voters: [1] }],
  transferLeader: [{}],
  recover: [{ cluster_id: clusterId, nonce: 'n' }],
  stopTogether: [],
  quorumElsewhere: [],
  snapshot: [],
  log: [1],
  keysHash: [2],
  top: [],
  disconnectClient: ['127.0.0.1:1'],
  cpuProfile: [1],
  followed: [],
  followCluster: [{ source: null, revision: 99 }],
  changeReplication: [{ kind: 'Report', problem: 'none' }],
  replay: [Uint8Array.of(0)],
  limits: [],
  setLimit: ['team/', { keys: 3 }],
  removeLimit: ['team/'],
  version: [],
  readiness: [],
};

/** Values that are invalid for every argument. */
const neverRight = [null, true, { misspelt: 1 }, [Number.NaN]];
const notBytes = [5, Number.NaN, undefined, null, true, {}, [1, 2], new Date(0), new Uint16Array(1), () => 'text'];

async function start(t: TestContext) {
  const api = await startTestApi(t);
  const client = createClient({ endpoints: [api.url] });
  await client.put('kept', 'as it was');
  return client;
}

/** Makes the call. If it returns an iterator, reads the first item. */
async function make(client: Client, name: Name, args: readonly unknown[]): Promise<unknown> {
  const response = (client[name] as (...args: readonly unknown[]) => unknown).call(client, ...args);
  if (typeof response !== 'object' || response === null || !(Symbol.asyncIterator in response)) return response;
  return (response as AsyncIterable<unknown>)[Symbol.asyncIterator]().next();
}

const refused = (message: RegExp) => (error: unknown) => {
  assert.ok(error instanceof Error && 'code' in error, String(error));
  assert.equal(error.code, 'invalid_request', error.message);
  assert.match(error.message, message);
  return true;
};

test('the argument table covers every client method', () => {
  const methods = Object.getOwnPropertyNames(Client.prototype).filter(
    (name) => name !== 'constructor' && name !== 'at' && name !== 'hasConnected',
  );
  assert.deepEqual(Object.keys(calls).sort(), methods.sort());
});

test("no call takes a proxy's JSON for its result", async () => {
  const fetch = async () => Response.json({ status: 'maintenance' });
  const client = createClient({ endpoints: ['http://127.0.0.1:1'], fetch, timeoutMs: 1 });
  for (const [name, args] of Object.entries(calls) as [Name, readonly unknown[]][]) {
    if (name === 'statuses') continue;
    const options =
      name === 'watch' || name === 'follow' ? { key: 'kept' } : { timeoutMs: name === 'update' ? 60_000 : 1 };
    await assert.rejects(make(client, name, [...args, options]), { code: 'invalid_answer' }, name);
  }
});

test('every call rejects unknown options and options of the wrong type', async (t) => {
  const client = await start(t);
  for (const [name, args] of Object.entries(calls) as [Name, readonly unknown[]][]) {
    const keys = name === 'watch' || name === 'follow' ? { key: 'kept' } : {};
    const madeWith = (options: unknown) => make(client, name, [...args, options]);
    await assert.rejects(madeWith({ ...keys, ifAbsnt: true }), refused(/unknown option 'ifAbsnt'; .*signal/), name);
    await assert.rejects(madeWith({ ...keys, signal: new AbortController() }), refused(/'signal' is an AbortC/), name);
    await assert.rejects(madeWith('serializable'), refused(/the options are a string/), name);
  }
  assert.equal((await client.get('kept'))?.value, 'as it was');
});

test('every call accepts timeoutMs and consistency, even if it ignores them', async (t) => {
  const client = await start(t);
  const shared = { timeoutMs: 5_000, consistency: 'serializable' } as const;
  await client.put('kept', 'as it was', shared);
  assert.equal(await client.watch({ key: 'kept', ...shared }).start(), 4);
  await (await acquireLock(client, 'a', { ttlSeconds: 5, ...shared })).unlock();
  // Options set to undefined are ignored.
  await client.deletePrefix('b', { ...shared, ifRevision: undefined } as object);
});

test('every call rejects arguments of the wrong type', async (t) => {
  const client = await start(t);
  for (const [name, args] of Object.entries(calls) as [Name, readonly unknown[]][]) {
    for (const at of args.keys())
      for (const wrong of neverRight)
        await assert.rejects(
          make(client, name, args.with(at, wrong)),
          refused(/must be|expected|unrecognized|unknown field/i),
          name,
        );
  }
  assert.deepEqual(await client.leases(), []);
  assert.equal((await client.get('kept'))?.value, 'as it was');
});

test('keys and values must be strings or bytes in every position', async (t) => {
  const client = await start(t);
  const places: Record<string, (wrong: never) => unknown> = {
    'get key': (wrong) => client.get(wrong),
    'put key': (wrong) => client.put(wrong, 'v'),
    'put value': (wrong) => client.put('kept', wrong),
    'update key': (wrong) => client.update(wrong, () => 'v'),
    'update value': (wrong) => client.update('kept', () => wrong ?? (5 as never)),
    'follow key': (wrong) => client.follow({ key: wrong }).next(),
    'delete key': (wrong) => client.delete(wrong),
    'deletePrefix prefix': (wrong) => client.deletePrefix(wrong),
    'watch key': (wrong) => client.watch({ key: wrong }).start(),
    'compare key': (wrong) => compare.exists(wrong),
    'compare value': (wrong) => compare.value('kept', '=', wrong),
    'operation.put key': (wrong) => operation.put(wrong, 'v'),
    'operation.put value': (wrong) => operation.put('kept', wrong),
    'operation.delete key': (wrong) => operation.delete(wrong),
    'operation.get key': (wrong) => operation.get(wrong),
  };
  for (const [place, call] of Object.entries(places)) {
    for (const wrong of notBytes) {
      const named = new RegExp(`${place.split(' ')[1]}'? is .*; it must be a string or a Uint8Array; .*JSON.stringify`);
      await assert.rejects(async () => call(wrong as never), refused(named), `${place}: ${typeof wrong}`);
    }
  }
  assert.equal((await client.get('kept'))?.value, 'as it was');
});

test('any kind of byte buffer is accepted', async (t) => {
  const client = await start(t);
  const { buffer } = Uint8Array.of(104, 105);
  for (const value of ['hi', Buffer.from('hi'), buffer, new Uint8ClampedArray(buffer), new Int8Array(buffer)]) {
    await client.put(value as Uint8Array, value as Uint8Array);
    assert.equal((await client.get(value as Uint8Array))?.value, 'hi');
    await client.deleteAll();
  }
});

test('each option rejects values of the wrong type', async (t) => {
  const client = await start(t);
  const wrong: Record<string, () => unknown> = {
    ifAbsent: () => client.put('kept', 'v', { ifAbsent: 'yes' as never }),
    ifRevision: () => client.put('kept', 'v', { ifRevision: {} as never }),
    idempotencyKey: () => client.put('kept', 'v', { idempotencyKey: {} as never }),
    lease: () => client.put('kept', 'v', { lease: null as never }),
    prev: () => client.delete('kept', { prev: 1 as never }),
    prefix: () => client.count({ prefix: null as never }),
    limit: () => client.count({ limit: 1.5 }),
    revision: () => client.get('kept', { revision: Number.NaN }),
    timeoutMs: () => client.get('kept', { timeoutMs: '5s' as never }),
    mod_revision: () => compare.modRevision('kept', '=', undefined as never),
  };
  for (const [name, call] of Object.entries(wrong)) {
    await assert.rejects(async () => call(), refused(new RegExp(`${name}'? is .*must be`)), name);
  }
  // A number, a string of digits and a bigint are sent the same way.
  for (const revision of [2, '2', 2n])
    assert.equal((await client.get('kept', { revision: revision as never }))?.version, 1);
});

test('locks, elections, bootstrap and join validate their arguments', async (t) => {
  const client = await start(t);
  const lead = async () => undefined;
  for (const name of [5, null, undefined, Buffer.from('a')] as never[]) {
    await assert.rejects(acquireLock(client, name), refused(/name of the lock is .* must be text/));
    await assert.rejects(campaign(client, name, lead), refused(/name of the lock is .* must be text/));
    await assert.rejects(lockHolder(client, name), refused(/name of the lock is .* must be text/));
  }
  await assert.rejects(acquireLock(client, 'a', { value: 5 as never }), refused(/'value' is a number/));
  const misspelt = { ttl: 5 } as object;
  await assert.rejects(acquireLock(client, 'a', misspelt), refused(/unknown option 'ttl'; .*ttlSeconds/));
  await assert.rejects(campaign(client, 'a', lead, misspelt), refused(/unknown option 'ttl'/));
  await assert.rejects(lockHolder(client, 'a', misspelt), refused(/unknown option 'ttl'/));
  await assert.rejects(formCluster(client, [], misspelt), refused(/unknown option 'ttl'/));
  await assert.rejects(joinCluster(client, client, misspelt), refused(/unknown option 'ttl'/));
  assert.equal(await client.count(), 1);
});

test('createClient validates its options', () => {
  const url = 'http://127.0.0.1:2379';
  const make = (options: object) => () => createClient(options as never);
  assert.throws(
    make({ endpoints: url }),
    refused(/'endpoints' is a string; it must be a list of URLs, such as \['http/),
  );
  assert.throws(make({}), refused(/endpoints: at least one/));
  assert.throws(make({ endpoint: [url] }), refused(/unknown option 'endpoint'; .*endpoints/));
  assert.throws(make({ endpoints: [url], timeout: 5 }), refused(/unknown option 'timeout'; .*timeoutMs/));
  for (const endpoint of ['http://me:secret@a', 'me:secret@a', 'http://me:1/secret@a', 'http://me:secret#@a'])
    assert.throws(make({ endpoints: [endpoint] }), refused(/^(?!.*secret).*must not contain a user name or password/));
  assert.throws(make({ endpoints: [url], token: 5 }), refused(/'token' is a number/));
});
