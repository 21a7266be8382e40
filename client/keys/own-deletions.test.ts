/** Tests which writes of its own client release a lock, as opposed to a deletion by another client. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiKeys } from '../api/keys.ts';
import type { Client } from '../client.ts';
import { withLock } from '../locks/lock.ts';
import { Scenario, track } from '../testing/scenario.ts';
import { compare, operation } from './transaction.ts';

type Write = (client: Client, key: string) => Promise<unknown>;

const deleting = (client: Client, keys: ApiKeys) => client.txn({ then: [{ delete: keys }] });

/** The lock's name is `job`. The keys `a`, `job/state` and `z` exist. */
const covering: Write[] = [
  (client, key) => client.delete(key),
  (client) => client.deletePrefix('job/'),
  (client) => client.deleteAll(),
  (client, key) => deleting(client, { key, prefix: false }),
  (client, key) => deleting(client, { key, range_end: 'k' }),
  (client) => deleting(client, { key: 'a', range_end: '\0' }),
  (client) => deleting(client, { key_base64: btoa('j'), range_end_base64: btoa('k') }),
  (client, key) => client.txn({ then: [operation.put('a', ''), operation.delete('z'), operation.delete(key)] }),
  (client, key) => client.txn({ if: [compare.absent(key)], else: [{ txn: { then: [operation.delete(key)] } }] }),
];

const notCovering: Write[] = [
  (client) => client.delete('job/state'),
  (client) => client.deletePrefix('a'),
  (client) => client.deletePrefix('job/s'),
  (client, key) => deleting(client, { key: 'a', range_end: key }),
  (client) => deleting(client, { key: 'k', range_end: '\0' }),
  (client, key) => client.txn({ then: [operation.delete('a')], else: [operation.delete(key)] }),
  (client, key) => client.txn({ then: [{ txn: { then: [operation.delete('a')], else: [operation.delete(key)] } }] }),
  (client, key) => client.txn({ if: [compare.absent('a')], then: [operation.delete(key)] }),
  (client, key) => assert.rejects(client.delete(key, { ifRevision: 1 }), { code: 'precondition_failed' }),
  (client) => assert.rejects(client.txn({ then: [null as never] }), { code: 'invalid_request' }),
];

test('withLock resolves only if a write of its own client has deleted its key', async (t) => {
  const scenario = await Scenario.start(t);
  const { direct: rival } = scenario;
  const { client } = scenario.connect();
  const run = async (job: (key: string) => Promise<unknown>): Promise<string> => {
    await rival.txn({ then: ['a', 'job/state', 'z'].map((key) => operation.put(key, '')) });
    const call = withLock(client, 'job', (_, { key }) => job(key));
    const outcome = track(call);
    await call.catch(() => undefined);
    return outcome();
  };
  for (const write of covering) {
    assert.equal(await run((key) => write(client, key)), 'resolved', String(write));
    assert.equal(await run((key) => rival.delete(key).then(() => write(client, key))), 'lease_lost', `late: ${write}`);
  }
  for (const write of notCovering)
    assert.equal(await run((key) => write(client, key).then(() => rival.delete(key))), 'lease_lost', String(write));

  // Only the deletion of a single key is evidence without the history.
  const compact = async () => rival.compact((await rival.put('other', '')).revision);
  for (const [write, expected] of [
    [covering[0]!, 'resolved'],
    [covering[3]!, 'resolved'],
    [covering[1]!, 'lease_lost'],
    [covering[4]!, 'lease_lost'],
    [(_: Client, key: string) => rival.delete(key).then(() => client.delete(key)), 'lease_lost'],
    [(_: Client, key: string) => rival.delete(key).then(() => covering[7]!(client, key)), 'lease_lost'],
  ] as const)
    assert.equal(await run((key) => write(client, key).then(compact)), expected, `compacted: ${write}`);
});
