// @test {"suite": "integration"}

/** A wrong response can give a lock two holders. A wrong fill can make members diverge, because entries read the caches. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { inspect, isDeepStrictEqual } from 'node:util';
import fc from '../../../test/fast-check.ts';
import type { UnreadResponse } from '../apply/responses.ts';
import type { StoreOptions } from '../store.ts';
import { keyProposals, keys, rangesAt } from '../testing/arbitraries.ts';
import { Model } from '../testing/model.ts';
import { del, entry, put, range, rowsInCommon, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';
import type { Command, Proposal, Range, Result, Txn } from '../types.ts';

type Proposed = Pick<Proposal, 'command' | 'idempotency'>;

type Step =
  | { readonly kind: 'Apply'; readonly proposals: readonly Proposed[] }
  | { readonly kind: 'Read'; readonly read: Range }
  | { readonly kind: 'Respond' | 'Discard'; readonly choice: number }
  | { readonly kind: 'Resize'; readonly maxBytes: number }
  | { readonly kind: 'Settle' | 'Load' };

const txn = (...success: Txn['success']): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });
const plain = (...commands: Command[]): Proposed[] => commands.map((command) => ({ command, idempotency: null }));
const outcomeOf = (result: Result | null | undefined) => (result?.kind === 'Failed' ? result.code : result);

/** `assert.deepEqual` would take minutes to describe how two large values differ. */
function assertSame(actual: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(actual, expected)) assert.fail(inspect({ actual, expected }, { depth: null }));
}

const budgets = fc.constantFrom(4 << 20, 4 << 20, 100_000, 5000, 0);

const storeOptions: fc.Arbitrary<StoreOptions> = fc
  .record({
    maxHeldEvents: fc.constantFrom(5000, 5000, 3, 1),
    rangeCacheBytes: budgets,
    leafKeys: fc.constantFrom(1, 2, 128),
    maxPinnedBytes: fc.constantFrom(0, 1 << 20),
    maxUnpagedBytes: fc.constantFrom(0, 256 << 10),
    // With so few keys in the version cache, entries look up the others in the range cache.
    recentVersions: fc.constant({ keysPerGeneration: 2, valueBytes: 64 << 10 }),
    readCacheBytes: fc.constantFrom(0, 1 << 20),
  })
  .map((drawn) => ({ ...STORE_OPTIONS, minRunKeys: 1, ...drawn }));

/** Steps that repeat a few reads, so that these are cached. */
function stepsWith(repeated: readonly Range[]): fc.Arbitrary<Step[]> {
  const reads = fc.constantFrom(...repeated);
  const leases = fc.constantFrom(1n, 2n);
  const puts = fc
    .tuple(keys, fc.constantFrom(0, 1, 600, 2000, 30_000, 70_000), fc.nat(255))
    .map(([key, bytes, fill]) => put('', '', { key, value: Buffer.alloc(bytes, fill) }));
  const proposals = fc.oneof(
    { weight: 3, arbitrary: keyProposals.map((proposal) => [proposal]) },
    { weight: 3, arbitrary: fc.tuple(reads, puts).map(([read, one]) => plain(txn(read, one, read))) },
    // A key that one batch creates and deletes.
    fc.tuple(reads, puts).map(([read, one]) => plain(txn(one, read), { ...del(''), key: one.key }, txn(read))),
    fc
      .tuple(reads, puts, leases)
      .map(([read, one, id]) => plain({ kind: 'LeaseGrant', id, ttlSeconds: 60 }, txn({ ...one, lease: id }, read))),
    fc.tuple(reads, leases).map(([read, id]) => plain({ kind: 'LeaseRevoke', id }, txn(read))),
    reads.map((read) => plain(txn(read, del('a', 'c'), read))),
    fc
      .tuple(reads, puts, fc.uuid())
      .map(([read, one, key]) => [{ command: txn(one, read), idempotency: { key, fingerprint: Buffer.alloc(32) } }]),
  );
  const batches = fc.array(proposals, { minLength: 1, maxLength: 3 });
  const gets = keys.map((key) => range('', null, { key }));
  return fc.array(
    fc.oneof(
      { weight: 5, arbitrary: batches.map((batch): Step => ({ kind: 'Apply', proposals: batch.flat() })) },
      { weight: 2, arbitrary: fc.oneof(reads, gets).map((read): Step => ({ kind: 'Read', read })) },
      { weight: 6, arbitrary: fc.nat().map((choice): Step => ({ kind: 'Respond', choice })) },
      fc.nat().map((choice): Step => ({ kind: 'Discard', choice })),
      fc.constant<Step>({ kind: 'Settle' }),
      { weight: 4, arbitrary: fc.constant<Step>({ kind: 'Load' }) },
      budgets.map((maxBytes): Step => ({ kind: 'Resize', maxBytes })),
    ),
    { minLength: 30, maxLength: 50 },
  );
}

const loggedRanges = rangesAt(fc.constant(0))
  .filter(({ rangeEnd }) => rangeEnd !== null)
  .map(({ maxBytes: _, ...read }) => read);

async function check(options: StoreOptions, steps: readonly Step[]): Promise<void> {
  const [busy, quiet] = [
    await StoreUnderTest.create(options),
    await StoreUnderTest.create({ ...options, rangeCacheBytes: 0 }),
  ];
  const model = new Model();
  const unread: { readonly response: UnreadResponse; readonly expected: unknown }[] = [];

  // Each load overlaps the steps that follow it.
  let loading: Promise<unknown> = Promise.resolve();

  async function apply(proposals: readonly Proposed[]): Promise<void> {
    const entries = proposals.map((one, n) => entry(busy.store.appliedIndex + 1 + n, one.command, one));
    const expected = new Map(entries.map((one) => [one.proposal, outcomeOf(model.apply(one))]));
    for (const left = [...entries]; left.length > 0;) left.splice(0, (await quiet.store.apply(left)).length);
    while (entries.length > 0) {
      const results = await busy.store.apply(entries, {
        isWaitingFor: () => true,
        respond: (proposal, response) => unread.push({ response, expected: expected.get(proposal) }),
      });
      for (const [n, { proposal }] of entries.splice(0, results.length).entries())
        if (results[n] !== null) assertSame(outcomeOf(results[n]), expected.get(proposal));
    }
  }

  for (const step of steps) {
    if (step.kind === 'Apply') await apply(step.proposals);
    else if (step.kind === 'Read') {
      const expected = model.range(step.read);
      // A read that skips its count must not change the counts of later reads.
      const page = await busy.store.reads.range({ ...step.read, skipsCount: true });
      assertSame({ ...page, count: null }, { ...expected, count: null });
      assertSame(await busy.store.reads.range(step.read), expected);
    } else if (step.kind === 'Settle') await busy.store.background.settleStep(1);
    else if (step.kind === 'Load') loading = loading.then(() => busy.store.background.loadCacheStep(2));
    else if (step.kind === 'Resize') busy.store.resizeCache(step.maxBytes);
    else if ('choice' in step && unread.length > 0) {
      const { response, expected } = unread.splice(step.choice % unread.length, 1)[0]!;
      if (step.kind === 'Discard') response.discard();
      else assertSame(outcomeOf(await response.read({})), expected);
    }
  }
  for (const { response, expected } of unread) assertSame(outcomeOf(await response.read({})), expected);
  await loading;
  assertSame(await busy.store.reads.hash(0), await quiet.store.reads.hash(0));
  // The rows include the stored results.
  assertSame(rowsInCommon(busy.engine), rowsInCommon(quiet.engine));
  assert.equal(busy.engine.openSnapshots, 0);
  busy.store.resizeCache(0);
  assert.equal(busy.store.cacheStats().bytes, 0, 'a leaf was not released');
}

test('repeated reads and late responses match the model, and leave the same rows as a store without clients or cache', async () => {
  const steps = fc.array(loggedRanges, { minLength: 1, maxLength: 3 }).chain(stepsWith);
  await fc.assert(fc.property(storeOptions, steps, check), { numRuns: 100 });
});
