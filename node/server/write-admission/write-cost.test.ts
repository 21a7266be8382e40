import assert from 'node:assert/strict';
import test from 'node:test';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import type { Client } from '../../admission/client.ts';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { replayOf } from '../../store/testing/replays.ts';
import {
  del,
  put as putKey,
  STORE_OPTIONS,
  StoreUnderTest,
  span,
  UNCACHED_OPTIONS,
} from '../../store/testing/store-under-test.ts';
import type { Command, Put, Result } from '../../store/types.ts';
import { submitInTurn, uncachedLeaseCost, withStoreCost } from './write-cost.ts';

function put(bytes: number): Put {
  return { kind: 'Put', key: Buffer.from('k'), value: Buffer.alloc(bytes), lease: 0n, returnPrevious: false };
}

const floods: [name: string, command: Command, admitted: number][] = [
  ['large values', put(1 << 20), 4],
  ['transactions', { kind: 'Txn', compares: [], success: Array(128).fill(put(0)), failure: [] }, 32],
  ['range deletes', del('a', 'b'), 256],
];

for (const [name, flood, admitted] of floods) {
  test(`a flood of ${name} does not get ahead of other clients' writes`, async () => {
    const admission = testAdmission();
    const log: { command: Command; resolve: (result: Result) => void }[] = [];
    const writes = {
      pendingCount: 1000,
      submit: (command: Command) => new Promise<Result>((resolve) => log.push({ command, resolve })),
    };
    const send = (client: Client, command: Command): void => {
      client.usage.calls += 1;
      void submitInTurn(admission.writes, writes, command, {
        timeoutMs: 1,
        request: admission.begin(client, 'Put'),
        proposer: BY_MEMBER,
      });
    };
    const careless = testClient(admission);
    for (let n = 0; n < 1000; n += 1) send(careless, flood);
    const [small, large] = [put(10), put(100_000)];
    send(testClient(admission), large);
    send(testClient(admission), small);
    assert.equal(log[admitted]?.command, small);
    for (const { resolve } of log) resolve({ kind: 'Put', revision: 2, previous: null });
    await spinUntil(() => log.length !== admitted + 1);
    assert.equal(log[admitted + 2]?.command, large);
  });
}

test('small writes of a busy connection pass a full queue only while few writes are pending', () => {
  const admission = testAdmission();
  admission.writes.tryAcquire(1 << 30);
  const client = testClient(admission);
  client.usage.calls = 100;
  const writes = { pendingCount: 0, submit: () => new Promise<Result>(() => void writes.pendingCount++) };
  for (let n = 0; n < 100; n += 1) {
    void submitInTurn(admission.writes, writes, put(10), {
      timeoutMs: 1,
      request: admission.begin(client, 'Put'),
      proposer: BY_MEMBER,
    });
  }
  assert.deepEqual([writes.pendingCount, admission.writes.waitingCount], [64, 36]);
});

test('small puts take turns while their range is being deleted', async () => {
  const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, maxHeldEvents: 10 });
  await subject.applyAll([...Array.from({ length: 100 }, (_, n) => putKey(`k${n}`, '')), del('k', 'l')]);
  const countPuts = (prefix: string): number => {
    const admission = testAdmission();
    const writes = { pendingCount: 0, submit: () => new Promise<Result>(() => void writes.pendingCount++) };
    for (let n = 0; n < 200; n += 1) {
      const command = putKey(`${prefix}${n}`, '');
      const options = { timeoutMs: 1, request: admission.begin(testClient(admission), 'Put'), proposer: BY_MEMBER };
      void submitInTurn(admission.writes, writes, command, withStoreCost(options, command, subject.store));
    }
    return writes.pendingCount;
  };
  assert.deepEqual([countPuts('k'), countPuts('m')], [125, 200]);
  await subject.store.settle();
  assert.equal(countPuts('k'), 200);
});

/** How many of 1,000 clients get this command into the log at once. */
function countAdmitted({ store }: StoreUnderTest, command: Command): number {
  const admission = testAdmission();
  const writes = { pendingCount: 0, submit: () => new Promise<Result>(() => void writes.pendingCount++) };
  for (let n = 0; n < 1000; n += 1) {
    const options = { timeoutMs: 1, request: admission.begin(testClient(admission), 'Write'), proposer: BY_MEMBER };
    void submitInTurn(admission.writes, writes, command, withStoreCost(options, command, store));
  }
  return writes.pendingCount;
}

for (const [name, options, admitted] of [
  ['without the cache', UNCACHED_OPTIONS, [64, 16, 4, 4, 53]],
  ['with the cache', STORE_OPTIONS, [241, 19, 4, 4, 62]],
] as const) {
  test(`a range costs more the more keys it covers, ${name}`, async () => {
    const subject = await StoreUnderTest.create(options);
    await subject.applyAll(Array.from({ length: 2000 }, (_, n) => putKey(`k${String(n).padStart(4, '0')}`, '')));
    while (await subject.store.background.indexKeysStep(1000));
    const compare = { ...span('k00', 'k02'), target: 'Version', comparison: 'Less', number: 2 } as const;
    const commands: Command[] = [
      del('k0010', 'k0011'),
      del('k00', 'k02'),
      del('k', 'l'),
      { kind: 'Txn', compares: [], success: [], failure: [del('k', 'l')] },
      { kind: 'Txn', compares: [compare], success: [], failure: [] },
    ];
    assert.deepEqual(
      commands.map((command) => countAdmitted(subject, command)),
      admitted,
    );
  });
}

test('a revocation is charged for the keys of its lease, also after a restart', async () => {
  const subject = await StoreUnderTest.create(STORE_OPTIONS);
  const keyCounts = [1, 10, 1000, 3000];
  for (const [n, length] of keyCounts.entries()) {
    const lease = BigInt(n + 1);
    await subject.apply({ kind: 'LeaseGrant', id: lease, ttlSeconds: 60 });
    await subject.applyAll(Array.from({ length }, (_, at) => putKey(`${lease}/${at}`, '', { lease })));
  }
  assert.equal(countAdmitted(subject, { kind: 'LeaseRevoke', id: 1n }), 1000);
  await subject.reopen();
  const admission = testAdmission();
  const costs = [];
  for (const id of [1n, 2n, 3n, 4n]) {
    costs.push(await uncachedLeaseCost(subject.store, id, admission.begin(testClient(admission), 'LeaseRevoke')));
  }
  assert.deepEqual(
    costs.map((cost) => cost >> 10),
    [18, 36, 2016, 4112],
  );
});

test("a standby's replays keep their order when the queue is full", () => {
  const admission = testAdmission();
  admission.writes.tryAcquire(1 << 30);
  const request = admission.begin(testClient(admission), 'Replay');
  const log: Command[] = [];
  const writes = { pendingCount: 0, submit: (command: Command) => new Promise<Result>(() => void log.push(command)) };
  const replays = [replayOf('c', 1, 2), replayOf('c', 2, 3)];
  void submitInTurn(admission.writes, writes, replays[0]!, {
    timeoutMs: 1,
    request,
    scanCost: 1 << 20,
    proposer: BY_MEMBER,
  });
  void submitInTurn(admission.writes, writes, replays[1]!, { timeoutMs: 1, request, proposer: BY_MEMBER });
  assert.deepEqual(log, replays);
});
