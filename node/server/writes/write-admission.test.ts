import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { until } from '../../../test/harness/until.ts';
import { testClient } from '../../admission/testing/test-admission.ts';
import { ENABLED_AT_FORMAT, FORMAT, PRESCAN_FORMAT } from '../../formats/data-formats.ts';
import { BY_MEMBER } from '../../store/auth/proposer.ts';
import type { Engine } from '../../store/engine.ts';
import { MemoryEngine } from '../../store/testing/memory-engine.ts';
import { del, put } from '../../store/testing/store-under-test.ts';
import type { Command, Txn } from '../../store/types.ts';
import { silentObserver } from '../observer.ts';
import { PATIENT, startTestCluster } from '../testing/test-cluster.ts';
import type { WriteOptions } from '../types.ts';

const OPTIONS = { ...PATIENT, proposer: BY_MEMBER };
const DELETE_ALL: Command = { ...del('k', 'l'), returnPrevious: true };

function putsOf(count: number, extra = {}): Txn {
  const success = Array.from({ length: count }, (_, n) => put(`k${1000 + n}`, 'value', extra));
  return { kind: 'Txn', compares: [], success, failure: [] };
}

async function start(t: TestContext) {
  const log = t.mock.method(silentObserver, 'log');
  const thresholds = { maxResultBytes: 900, maxShortScanBytes: 0, maxShortScanSlices: 0, sliceRows: 4 };
  const { member } = (await startTestCluster(t, 1, { thresholds })).machines[0]!;
  await member.raiseFormat(FORMAT, OPTIONS);
  await member.propose(putsOf(100), OPTIONS);
  log.mock.resetCalls();
  return {
    member,
    format: () => member.replica!.state.clusterFormat,
    logged: () =>
      log.mock.calls.map((call) => call.arguments.slice(1)).filter(([event]) => /format/.test(event as string)),
    async codeOf(command: Command, options: Partial<WriteOptions> = {}): Promise<string> {
      const request = member.admission.begin(testClient(member.admission), 'the method');
      const result = await member
        .propose(command, { ...OPTIONS, request, ...options })
        .finally(() => request.end('OK'));
      return result.kind === 'Failed' ? result.code : result.kind;
    },
  };
}

test('a rejected request keeps the data format', async (t) => {
  const { member, format, logged, codeOf } = await start(t);
  const idempotency = { key: 'once', fingerprint: Buffer.alloc(32) };
  const preferredFormat = { format: ENABLED_AT_FORMAT };
  const cases: [code: string, Command, Partial<WriteOptions>?][] = [
    ['too_large', DELETE_ALL],
    ['too_large', DELETE_ALL, { idempotency }],
    ['lease_not_found', putsOf(200, { lease: 5n })],
    ['revision_mismatch', { kind: 'Follow', source: 'abc', revision: 99, mayLack: false, auth: null }],
    ['auth_refused', { kind: 'ChangeAuth', change: { kind: 'Enable', tokenKey: 'key' } }, { preferredFormat }],
  ];
  for (const [code, command, options] of cases) {
    assert.deepEqual([await codeOf(command, options), format()], [code, FORMAT]);
  }
  const update = {
    kind: 'UpdateAddress',
    id: 9,
    peerAddress: '10.0.0.9:2380',
    peerUrls: ['http://10.0.0.9:2380'],
  } as const;
  await assert.rejects(member.changeMembership(update, null, OPTIONS), { code: 'member_not_found' });
  assert.deepEqual([format(), logged()], [FORMAT, []]);
});

test('an accepted request raises the data format, and the log names it as the cause', async (t) => {
  const { logged, codeOf } = await start(t);
  await codeOf(del('k1000', 'k1050'), { scanCost: 0 });
  assert.equal(
    await codeOf(DELETE_ALL, { user: 'ann', idempotency: { key: 'once', fingerprint: Buffer.alloc(32) } }),
    'DeleteRange',
  );
  assert.deepEqual(logged(), [
    ['data_format_changed', { from: FORMAT, to: PRESCAN_FORMAT, source: 'log entry' }],
    [
      'data_format_raised',
      { format: PRESCAN_FORMAT, cause: 'DeleteRange with a long scan', request: 'the method', user: 'ann' },
    ],
  ]);
});

test('a write above the limit on key indexes keeps the data format', async (t) => {
  const prototype: Engine = MemoryEngine.prototype;
  prototype.indexBytes = async () => 2 ** 40;
  t.after(() => delete prototype.indexBytes);
  const { format, codeOf } = await start(t);
  const txn = putsOf(200);
  await assert.rejects(codeOf({ ...txn, failure: [put('k'.repeat(600), 'value')] }), { code: 'overloaded' });
  assert.equal(format(), FORMAT);
});

test('every member names the member whose disk is nearly full', async (t) => {
  const { machines } = await startTestCluster(t, 3);
  const members = machines.map(({ member }) => member);
  const leader = members.find(({ replica }) => replica!.leader.isSelf)!;
  const full = members.find((member) => member !== leader)!.replica!;
  t.mock.getter(full.space, 'shouldReportLow', () => true);
  await until(() => leader.replica!.space.isGrowthRefused);
  // The report expires, and a follower waits only briefly for the names.
  for (const machine of machines) machine.stopClock();
  const message = new RegExp(`^the disk of member m${full.id} is nearly full`);
  for (const member of members)
    await assert.rejects(member.propose(put('k', 'v'), OPTIONS), { code: 'no_space', message });
});
