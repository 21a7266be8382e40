// @test {"suite": "integration"}
/** A batch must not wait for the engine once per operation, because every later write waits with it. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { NEWEST_FORMAT } from '../../formats/data-formats.ts';
import { deletionOf } from '../keys/key-event.ts';
import type { StoreOptions } from '../store.ts';
import { everyCommand } from '../testing/every-command.ts';
import { replayOf } from '../testing/replays.ts';
import { countSerialWaits } from '../testing/serial-waits.ts';
import {
  copyOf,
  del,
  entry,
  NO_SMALL_LEASES,
  put,
  range,
  STORE_OPTIONS,
  StoreUnderTest,
  span,
} from '../testing/store-under-test.ts';
import type { Command, Compare, Proposal, Range, Result, Txn, TxnOperation } from '../types.ts';
import { RESULT_PERIOD_MS } from './batch/idempotency.ts';
import { asTxn, prescanComparisons, prescanResult } from './prescan.ts';

/** Caches would hide serial reads. The blocks have their production sizes, which make the bounds on a range loose. */
const UNCACHED: StoreOptions = {
  maxQueuedBytesPerWatch: 1 << 20,
  rangeCacheBytes: 0,
  smallLeases: NO_SMALL_LEASES,
};
const [FEW, MANY] = [12, 128];
const KEYS_PER_GROUP = 5;
/** Stored only in history. */
const LARGE = 'v'.repeat(513);

/** Keys that share a prefix and a lease. Operations name every other group, so that no two are adjacent. */
type Group = {
  readonly prefix: string;
  readonly end: string;
  readonly keys: readonly string[];
  readonly lease: bigint;
};

const ALL_GROUPS = Array.from({ length: 2 * MANY }, (_, n): Group => {
  const name = String(n).padStart(3, '0');
  const keys = Array.from({ length: KEYS_PER_GROUP }, (_, key) => `${name}/${key}`);
  return { prefix: `${name}/`, end: `${name}0`, keys, lease: BigInt(n + 1) };
});

/** @param past the last revision before the first key of each group was changed */
type Workload = (groups: readonly Group[], state: { readonly past: number; readonly revision: number }) => Command[];
type Workloads = Readonly<Record<string, Workload>>;

const txn = (success: TxnOperation[], compares: Compare[] = [], failure: TxnOperation[] = []): Txn => ({
  kind: 'Txn',
  compares,
  success,
  failure,
});
const keyOf = ({ keys }: Group): string => keys[1]!;
const list = ({ prefix, end }: Group, extra: Partial<Range> = {}): Range => range(prefix, end, extra);
const compareVersions = ({ prefix, end }: Group, comparison: Compare['comparison'], number: number): Compare => ({
  ...span(prefix, end),
  target: 'Version',
  comparison,
  number,
});
const compareValue = (key: string, end: string | null): Compare => ({
  ...span(key, end),
  target: 'Value',
  comparison: 'Equal',
  value: Buffer.from(LARGE),
});

type Operations<Operation> = Readonly<Record<string, (group: Group, past: number) => Operation>>;

const PUTS: Operations<TxnOperation> = {
  puts: (group) => put(keyOf(group), 'new'),
  'puts with prev_kv': (group) => put(keyOf(group), 'new', { returnPrevious: true }),
  'puts that keep the value': (group) => put(keyOf(group), '', { value: 'Keep' }),
};
const INCREMENTS: Operations<TxnOperation> = {
  increments: ({ prefix, lease }) => ({
    kind: 'Increment',
    key: Buffer.from(`${prefix}count`),
    by: 1,
    max: null,
    expiry: { id: 1000n + lease, ttlSeconds: 60 },
  }),
};
const DELETES: Operations<TxnOperation> = {
  'key deletes with prev_kv': (group) => ({ ...del(keyOf(group)), returnPrevious: true }),
  'prefix deletes': ({ prefix, end }) => del(prefix, end),
  'prefix deletes with prev_kv': ({ prefix, end }) => ({ ...del(prefix, end), returnPrevious: true }),
};
const READS: Operations<Range> = {
  gets: (group) => range(keyOf(group)),
  lists: (group) => list(group),
  'lists with a limit': (group) => list(group, { limit: 2 }),
  'lists in reverse': (group) => list(group, { limit: 2, sort: { target: 'Key', descending: true } }),
  'lists of the oldest key': (group) => list(group, { limit: 1, sort: { target: 'Create', descending: false } }),
  'lists by value': (group) => list(group, { sort: { target: 'Value', descending: false } }),
  counts: (group) => list(group, { countOnly: true }),
};
const PAST_READS: Operations<Range> = {
  'gets at a past revision': ({ keys }, revision) => range(keys[0]!, null, { revision }),
  'lists at a past revision': (group, revision) => list(group, { revision }),
};
const COMPARES: Operations<Compare> = {
  'value comparisons': (group) => compareValue(keyOf(group), null),
  'range comparisons': (group) => compareVersions(group, 'Less', 3),
  'range comparisons of values': ({ prefix, end }) => compareValue(prefix, end),
  'range comparisons for existence': (group) => compareVersions(group, 'Greater', 0),
};

function workloadsOf<Operation>(
  operations: Operations<Operation>,
  shape: string,
  commandsOf: (operations: Operation[]) => Command[],
): Workloads {
  return Object.fromEntries(
    Object.entries(operations).map(([name, make]): [string, Workload] => [
      `${name} ${shape}`,
      (groups, { past }) => commandsOf(groups.map((group) => make(group, past))),
    ]),
  );
}

const asEntries = (operations: Operations<TxnOperation>): Workloads =>
  workloadsOf(operations, 'as entries', (all) => all);
const ALL_OPERATIONS = { ...PUTS, ...INCREMENTS, ...DELETES, ...READS, ...PAST_READS };
const never = compareValue('absent', null);

/** For a command that names no key. */
function repeated(kind: Command['kind']): Workloads {
  const commands = everyCommand.filter((command) => command.kind === kind);
  return { [kind]: (groups) => groups.map((_, n) => commands[n % commands.length]!) };
}

const replayedDeletes: Workload = (groups, { revision }) =>
  groups.map(({ keys, lease }, n) => ({
    ...replayOf('source', revision + n, revision + n + 1),
    events: keys.map((key) => deletionOf(Buffer.from(key), revision + n + 1)),
    endedLeases: [lease],
  }));

const WORKLOADS: { readonly [Kind in Command['kind']]: Workloads } = {
  Put: asEntries(PUTS),
  DeleteRange: asEntries(DELETES),
  Range: asEntries({ ...READS, ...PAST_READS }),
  Txn: {
    ...workloadsOf(ALL_OPERATIONS, 'in one transaction', (all) => [txn(all)]),
    ...workloadsOf(ALL_OPERATIONS, 'in a failure branch', (all) => [txn([], [never], all)]),
    ...workloadsOf(ALL_OPERATIONS, 'in nested transactions', (all) => [txn(all.map((one) => txn([one])))]),
    ...workloadsOf(COMPARES, 'in one transaction', (all) => [txn([put('guarded', '')], all)]),
    ...workloadsOf(COMPARES, 'as entries', (all) => all.map((one) => txn([put('guarded', '')], [one]))),
    ...workloadsOf(COMPARES, 'in nested transactions', (all) => [txn(all.map((one) => txn([], [one])))]),
    'transactions of several prefix deletes as entries': (groups) =>
      groups
        .slice(0, groups.length / KEYS_PER_GROUP)
        .map(({ keys, end }) => txn(keys.map((key, n) => del(key, keys[n + 1] ?? end)))),
    'branches that an earlier entry selects': (groups) => [
      put('absent', LARGE),
      ...groups.map((group) => txn([del(group.prefix, group.end)], [never])),
    ],
  },
  LeaseRevoke: { revocations: (groups) => groups.map(({ lease }) => ({ kind: 'LeaseRevoke', id: lease })) },
  LeaseExpire: {
    'leases that expire in one entry': (groups) => [{ kind: 'LeaseExpire', leases: groups.map(expiryOf) }],
    'leases that expire as entries': (groups) =>
      groups.map((one) => ({ kind: 'LeaseExpire', leases: [expiryOf(one)] })),
  },
  Replay: {
    'replayed revisions that end a lease': replayedDeletes,
    'a replayed revision that ends leases': (groups, { revision }) => [
      {
        ...replayOf('source', revision, revision + 1),
        events: groups.flatMap(({ keys }) => keys.map((key) => deletionOf(Buffer.from(key), revision + 1))),
        endedLeases: groups.map(({ lease }) => lease),
      },
    ],
  },
  LeaseGrant: repeated('LeaseGrant'),
  LeaseCheckpoint: repeated('LeaseCheckpoint'),
  Compact: repeated('Compact'),
  RaiseRevision: repeated('RaiseRevision'),
  ChangeMembership: repeated('ChangeMembership'),
  ChangeAuth: repeated('ChangeAuth'),
  RaiseFormat: repeated('RaiseFormat'),
  MarkCorrupt: repeated('MarkCorrupt'),
  MarkOverQuota: repeated('MarkOverQuota'),
  NoteTime: repeated('NoteTime'),
  Follow: repeated('Follow'),
  Replicate: repeated('Replicate'),
  Increment: asEntries(INCREMENTS),
  SetLimit: repeated('SetLimit'),
};

const loaded = await StoreUnderTest.create(UNCACHED, NEWEST_FORMAT);
await loaded.applyAll(ALL_GROUPS.map(({ lease }) => ({ kind: 'LeaseGrant', id: lease, ttlSeconds: 60 })));
await loaded.applyAll(ALL_GROUPS.map(({ keys, lease }) => txn(keys.map((key) => put(key, LARGE, { lease })))));
await loaded.apply(put('keyed', ''), keyed(0));
await loaded.store.writeBack();

function expiryOf({ lease }: Group): { id: bigint; epoch: number } {
  return { id: lease, epoch: loaded.store.lease(lease)!.epoch };
}

function keyed(index: number): Partial<Proposal> {
  return { idempotency: { key: `key ${index}`, fingerprint: Buffer.alloc(32) } };
}

/** @param isSettled whether the background work after a start is done, so that the store knows its largest item */
async function started(isSettled: boolean): Promise<{ subject: StoreUnderTest; past: number }> {
  const subject = await StoreUnderTest.create();
  await subject.restartFrom(await copyOf(loaded.engine), UNCACHED);
  const past = subject.store.revision;
  while (isSettled && (await subject.store.background.indexKeysStep(1000)));
  await subject.applyAll(ALL_GROUPS.map(({ keys, lease }) => put(keys[0]!, LARGE, { lease })));
  await subject.store.writeBack();
  return { subject, past };
}

function groupsFor(count: number): Group[] {
  return ALL_GROUPS.filter((_, n) => n % 2 === 0).slice(0, count);
}

async function assertConstantWaits(name: string, waitsFor: (count: number) => Promise<number>): Promise<void> {
  const [few, many] = [await waitsFor(FEW), await waitsFor(MANY)];
  assert.ok(many <= few, `${name}: ${FEW} operations take ${few} waits, and ${MANY} take ${many}`);
}

type Setting = { readonly isSettled: boolean; readonly isKeyed: boolean };

async function waitsToApply(kind: string, workload: Workload, count: number, setting: Setting): Promise<number> {
  const { subject, past } = await started(setting.isSettled);
  const { store, engine } = subject;
  if (kind === 'Replay')
    await subject.apply({ kind: 'Follow', source: 'source', revision: null, mayLack: false, auth: null });
  const commands = workload(groupsFor(count), { past, revision: store.revision });
  const first = store.appliedIndex + 1;
  const entries = commands.map((command, n) => entry(first + n, command, setting.isKeyed ? keyed(first + n) : {}));
  const results: (Result | null)[] = [];
  const waits = await countSerialWaits(engine, async () => {
    while (results.length < entries.length) results.push(...(await store.apply(entries.slice(results.length))));
  });
  if (!(kind in WORKLOADS[kind as Command['kind']]))
    assert.deepEqual(
      results.filter((result) => result?.kind === 'Failed'),
      [],
    );
  return waits;
}

for (const [kind, workloads] of Object.entries(WORKLOADS)) {
  test(`the waits of ${kind} entries do not grow with their operations`, async () => {
    for (const [name, workload] of Object.entries(workloads)) {
      for (const isKeyed of [false, true]) {
        // Without a bound on its events, a read at a past revision takes the memory of a whole wave.
        for (const isSettled of name.includes('past revision') ? [true] : [true, false]) {
          const setting = { isKeyed, isSettled };
          await assertConstantWaits(`${name} ${JSON.stringify(setting)}`, (count) =>
            waitsToApply(kind, workload, count, setting),
          );
        }
      }
    }
  });
}

test('the waits of a read-only transaction do not grow with its operations', async () => {
  const { subject, past } = await started(true);
  const workloads = {
    ...workloadsOf(READS, '', (all) => [txn(all)]),
    ...workloadsOf(COMPARES, '', (all) => [txn([], all)]),
  };
  for (const [name, workload] of Object.entries(workloads)) {
    await assertConstantWaits(name, (count) => {
      const [command] = workload(groupsFor(count), { past, revision: subject.store.revision });
      return countSerialWaits(subject.engine, () => subject.store.reads.txn(command as Txn));
    });
  }
});

test('the waits of a response do not grow with its ranges', async () => {
  for (const [name, workload] of Object.entries(workloadsOf({ ...DELETES, ...READS }, '', (all) => [txn(all)]))) {
    for (const extra of [{}, keyed(1)]) {
      await assertConstantWaits(name, async (count) => {
        const { subject, past } = await started(true);
        const commands = workload(groupsFor(count), { past, revision: subject.store.revision });
        return countSerialWaits(subject.engine, () => subject.applyAll(commands, extra));
      });
    }
  }
});

test('neither a prescan nor its entry waits once per range', async () => {
  await assertConstantWaits('prescan', async (count) => {
    const { subject } = await started(true);
    const groups = groupsFor(count);
    const compares = groups.map((group) => compareVersions(group, 'Less', 3));
    const command = txn([put('guarded', ''), ...groups.slice(1).map((group) => list(group))], compares);
    return countSerialWaits(subject.engine, async () => {
      const prescan = await subject.store.reads.dryRun(asTxn(command), {}, async (readSet) => {
        const { path, ...compared } = await prescanComparisons(readSet, command);
        await prescanResult(readSet, command, path, false);
        return { ...compared, result: 'Fits' as const };
      });
      await subject.apply(put('other', ''));
      await subject.store.apply([entry(subject.store.appliedIndex + 1, command, { prescan })]);
    });
  });
});

test('retries read their results at once, unless one of the stored results may be large', async () => {
  const subject = await StoreUnderTest.create(UNCACHED);
  const entriesOf = (count: number, timeMs: number) =>
    Array.from({ length: count }, (_, n) =>
      entry(subject.store.appliedIndex + 1 + n, put('k', LARGE, { returnPrevious: true }), { ...keyed(n), timeMs }),
    );
  const waitsToRetry = async (timeMs: number): Promise<number> => {
    await subject.store.apply(entriesOf(1000, timeMs));
    await subject.store.writeBack();
    return countSerialWaits(subject.engine, () => subject.store.apply(entriesOf(MANY, timeMs)));
  };
  assert.equal(await waitsToRetry(0), 1);
  await subject.apply(put('large', 'v'.repeat(1 << 20)));
  await subject.apply(put('large', '', { returnPrevious: true }), keyed(-1));
  assert.ok((await waitsToRetry(RESULT_PERIOD_MS)) >= MANY / 8);
  assert.equal(await waitsToRetry(2 * RESULT_PERIOD_MS), 1);
  await subject.reopen(UNCACHED);
  assert.ok((await waitsToRetry(2 * RESULT_PERIOD_MS)) > 1);
});

test('small ranges that the cache has are deleted and compared without the engine', async () => {
  const subject = await StoreUnderTest.create(STORE_OPTIONS);
  const groups = groupsFor(MANY);
  await subject.applyAll(groups.map(({ keys }) => txn(keys.map((key) => put(key, LARGE)))));
  const commands = groups.map(({ prefix, end }) => txn([del(prefix, end)], [compareValue(prefix, end)]));
  assert.equal(await countSerialWaits(subject.engine, () => subject.applyAll(commands)), 0);
  assert.equal(subject.store.keyCount, 0);
});

test('small ranges in one block need no prescan, unless they overlap', async () => {
  const { subject } = await started(true);
  const mayScanLong = (groups: Group[]): boolean =>
    subject.store.mayScanLong(
      txn(
        [],
        groups.map((group) => compareVersions(group, 'Less', 3)),
      ),
      false,
    );
  assert.equal(mayScanLong(groupsFor(MANY)), false);
  assert.equal(mayScanLong(groupsFor(MANY).map((group) => ({ ...group, end: '999' }))), true);
});
