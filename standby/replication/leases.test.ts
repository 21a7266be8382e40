import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { fakeSession } from '../testing/fake-session.ts';
import { ENDED_LEASE_TTL_SECONDS, LeaseTtls, syncLeases } from './leases.ts';

type Ttls = ReadonlyMap<bigint, number | null>;

/** `theirs` has null for a lease that ends after it was listed. */
async function setUp(t: TestContext, own: Ttls, theirs: Ttls) {
  const connection = {
    leases: async () => [...theirs.keys()],
    ttlSecondsOf: t.mock.fn(async (id: bigint) => theirs.get(id) ?? null),
    position: async () => ({ revision: 9 }),
  };
  const leases = async () => [...own].map(([id, ttl_seconds]) => ({ id: String(id), ttl_seconds }));
  const session = await fakeSession({ standby: { leases }, connection });
  const reached = t.mock.method(session, 'reached', async () => {});
  const replay = t.mock.method(session, 'replay', async () => {});
  const ttls = new LeaseTtls(connection);
  const sync = async (reread: 'New' | 'All') => {
    replay.mock.resetCalls();
    await syncLeases(session, ttls, reread);
    const replays = replay.mock.calls.flatMap((call) => call.arguments[0]!);
    return replays.map(({ leases: granted, endedLeases }) => ({ granted, ended: endedLeases }));
  };
  return { sync, reached: reached.mock, lookups: connection.ttlSecondsOf.mock };
}

test('a periodic sync reads only the TTLs of new leases and of placeholders', async (t) => {
  const own = new Map([
    [1n, 60],
    [2n, ENDED_LEASE_TTL_SECONDS],
  ]);
  const theirs = new Map([
    [1n, 90],
    [2n, 20],
    [3n, 30],
    [4n, null],
    [-5n, 50],
  ]);
  const { sync, reached, lookups } = await setUp(t, own, theirs);
  const granted = [
    { id: 2n, ttlSeconds: 20 },
    { id: 3n, ttlSeconds: 30 },
  ];
  assert.deepEqual(await sync('New'), [{ granted, ended: [] }]);
  assert.deepEqual([lookups.callCount(), reached.callCount()], [3, 0]);
  await sync('New');
  assert.equal(lookups.callCount(), 4, 'known TTLs are cached');
});

test('a full sync notices a lease that was granted again with another TTL', async (t) => {
  const theirs = new Map([[1n, 60]]);
  const { sync } = await setUp(t, new Map(theirs), theirs);
  assert.deepEqual(await sync('All'), []);
  theirs.set(1n, 90);
  assert.deepEqual(await sync('All'), [{ granted: [{ id: 1n, ttlSeconds: 90 }], ended: [] }]);
});

test("leases end only after the source's current revision has arrived, in requests of a thousand", async (t) => {
  const many = (from: number, count: number) =>
    new Map(Array.from({ length: count }, (_, n) => [BigInt(from + n), 60]));
  const { sync, reached } = await setUp(t, many(1, 2000), many(5000, 1001));
  const sizes = (await sync('New')).map(({ granted, ended }) => [granted.length, ended.length]);
  assert.deepEqual(sizes, [
    [1000, 1000],
    [1, 1000],
  ]);
  assert.deepEqual(
    reached.calls.map((call) => call.arguments),
    [[9]],
  );
});
