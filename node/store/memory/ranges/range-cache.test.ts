/** Entries read this cache, so a wrong version makes members diverge. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { inspect, isDeepStrictEqual } from 'node:util';
import fc from '../../../../test/fast-check.ts';
import type { Version } from '../../engine/layout/row-values.ts';
import type { StoreView } from '../../engine/store-view.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import { isInSpan, keysOf, type TextSpan } from '../../keys/text-span.ts';
import { pageOf, type VersionPage } from '../fill.ts';
import type { HeldRange } from './held-range.ts';
import { MAX_CACHED_VALUE_BYTES, MAX_PACKED_VALUE_BYTES } from './leaf.ts';
import { RangeCache, type Reader } from './range-cache.ts';

type Step =
  | { readonly kind: 'Set'; readonly key: string; readonly valueBytes: number | null }
  | { readonly kind: 'Find' | 'Hold'; readonly span: TextSpan; readonly firstKeys: number }
  | { readonly kind: 'Drop' | 'BeginFill'; readonly span: TextSpan }
  | { readonly kind: 'Release' | 'AdvanceFill' | 'Resize'; readonly number: number };

const ALL: TextSpan = { from: '', to: null };
const KEYS = ['\0', 'a', 'a\0', 'ab', 'b', 'ba', 'bb', 'c', `c${'x'.repeat(40_000)}`, 'd'.repeat(40_000), 'e', '\xff'];
const VALUES = Buffer.from(Array.from({ length: 70_000 }, (_, n) => n % 251));

const keys = fc.constantFrom(...KEYS);
const spans = fc.record({ from: fc.constantFrom('', '', ...KEYS), to: fc.option(keys, { freq: 2 }) });
const budgets = fc.constantFrom(0, 3000, 10_000, 200_000, 1 << 30, 1 << 30, 1 << 30);
const valueSizes = fc.constantFrom(null, null, null, null, 0, 9, 300, 1025, 16_384, 16_385, 65_536, 65_537);
const firstKeys = fc.constantFrom(1, 2, 5, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
const steps: fc.Arbitrary<Step> = fc.oneof(
  { weight: 10, arbitrary: fc.record({ kind: fc.constant('Set'), key: keys, valueBytes: valueSizes }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constantFrom('Find', 'Hold'), span: spans, firstKeys }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('Drop', 'BeginFill', 'BeginFill'), span: spans }) },
  {
    weight: 5,
    arbitrary: fc.record({ kind: fc.constantFrom('Release', 'AdvanceFill', 'AdvanceFill'), number: fc.nat(9) }),
  },
  fc.record({ kind: fc.constant('Resize'), number: budgets }),
);

function versionOf(key: string, valueBytes: number, revision: number): Version {
  return {
    key: Buffer.from(key, 'latin1'),
    value: valueBytes > MAX_CACHED_VALUE_BYTES ? null : VALUES.subarray(revision % 251).subarray(0, valueBytes),
    valueBytes,
    createRevision: 2 ** 40 + revision,
    modRevision: revision,
    sub: revision % 7,
    version: revision + 1,
    lease: (1n << 63n) + BigInt(revision),
  };
}

function newCache(
  rangeCacheBytes: number,
  { revision = 1, keyCount = 0, leafKeys = 128, maxPinnedBytes = 1 << 30 } = {},
): RangeCache {
  return new RangeCache({ rangeCacheBytes, leafKeys, maxPinnedBytes }, { revision, keyCount });
}

/** `assert.deepEqual` would take minutes to describe how two large values differ. */
function assertSame(actual: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(actual, expected))
    assert.fail(inspect({ actual, expected }, { depth: null, maxStringLength: 20 }));
}

function versionsIn(held: HeldRange, span: TextSpan): Version[] {
  return held
    .within(span)
    .flatMap(({ leaf, start, end }) => Array.from({ length: end - start }, (_, n) => leaf.versionAt(start + n)));
}

type EndFill = (viewRevision: number, page: VersionPage) => Promise<VersionPage | null>;

/** Starts a fill whose read the test completes. */
function beginFill(cache: RangeCache, gap: TextSpan, isListed: boolean): EndFill {
  const { promise: page, resolve } = Promise.withResolvers<VersionPage>();
  const view = { revision: 0 };
  const filled = cache.fill(
    (read) => read(view as StoreView),
    gap,
    () => page,
    isListed,
  );
  return (viewRevision, read) => {
    view.revision = viewRevision;
    resolve(read);
    return filled;
  };
}

/** A cache, and a plain map that gets the same changes. */
class Pair {
  readonly cache: RangeCache;
  readonly #model = new Map<string, Version>();
  readonly #changedAt = new Map<string, number>();
  readonly #holds: { readonly held: HeldRange; readonly span: TextSpan; readonly expected: Version[] }[] = [];
  /** Results that the cache has returned. Later changes must not overwrite them. */
  readonly #results: [actual: unknown, expected: unknown][] = [];
  /** `seen` is what the fill's view has, once it is taken. */
  #fill: {
    readonly gap: TextSpan;
    readonly end: EndFill;
    seen: { revision: number; versions: Version[] } | null;
  } | null = null;
  #revision = 1;

  constructor(cache: RangeCache) {
    this.cache = cache;
  }

  async run(step: Step): Promise<void> {
    if (step.kind === 'Set') this.#set(step.key, step.valueBytes);
    else if (step.kind === 'Find') this.#find(step.span, step.firstKeys);
    else if (step.kind === 'Hold') this.#hold(step.span, step.firstKeys);
    else if (step.kind === 'Drop') this.#drop(step.span);
    else if (step.kind === 'BeginFill') this.#beginFill(step.span);
    else if (step.kind === 'AdvanceFill') await this.#advanceFill(step.number);
    else if (step.kind === 'Release') this.#release(step.number);
    else if (step.kind === 'Resize') this.cache.resize(step.number);
    this.#checkKeys();
  }

  finish(): void {
    while (this.#holds.length > 0) this.#release(0);
    this.cache.resize(0);
    assert.deepEqual([this.cache.sizeBytes, this.cache.pinnedBytes], [0, 0]);
    for (const [actual, expected] of this.#results) assertSame(actual, expected);
  }

  #checkKeys(): void {
    const { cache } = this;
    let keyCount = 0;
    for (const key of KEYS) {
      const version = cache.get(key, Buffer.from(key, 'latin1'), 'Request');
      assert.equal(version === undefined, cache.firstGapIn({ from: key, to: `${key}\0` }) !== null);
      if (version !== undefined) assertSame(version, this.#model.get(key) ?? null);
      if (version != null) keyCount += 1;
    }
    assert.equal(cache.keyCount, keyCount);
    assertSame(cache.firstGap(), cache.firstGapIn(ALL));
    assert.ok(cache.sizeBytes <= cache.maxBytes);
    if (this.#holds.length === 0) assert.equal(cache.pinnedBytes, 0);
  }

  #expected(span: TextSpan): Version[] {
    return KEYS.filter((key) => isInSpan(span, key)).flatMap((key) => this.#model.get(key) ?? []);
  }

  #set(key: string, valueBytes: number | null): void {
    this.cache.advanceTo(++this.#revision);
    const version = valueBytes === null ? null : versionOf(key, valueBytes, this.#revision);
    if (version === null) this.#model.delete(key);
    else this.#model.set(key, version);
    this.#changedAt.set(key, this.#revision);
    this.cache.set(key, version);
  }

  #drop(span: TextSpan): void {
    this.cache.advanceTo(++this.#revision);
    for (const key of KEYS)
      if (isInSpan(span, key) && this.#model.delete(key)) this.#changedAt.set(key, this.#revision);
    this.cache.drop(new KeyRanges([keysOf(span)]));
  }

  #find(span: TextSpan, firstKeys: number): void {
    const { cache } = this;
    const expected = this.#expected(span);
    const isCached = cache.firstGapIn(span) === null;
    const found = cache.find(span, { firstKeys });
    if (isCached || found !== null) this.#results.push([found, expected.slice(0, firstKeys)]);
    assert.equal(cache.count(span), isCached ? expected.length : null);
    this.#results.push([cache.findDetached(span, 3), isCached && expected.length <= 3 ? expected : null]);
  }

  #hold(span: TextSpan, firstKeys: number): void {
    const held = this.cache.hold(span, firstKeys);
    if (held === null) return assert.ok(this.cache.firstGapIn(span) !== null || this.cache.pinnedBytes > 0);
    const expected = this.#expected(span).slice(0, firstKeys);
    this.#holds.push({ held, span, expected });
    if (held.hasAllValues) assert.ok(expected.every(({ value }) => value !== null));
    if (expected.length === firstKeys) return;
    for (const [key, revision] of this.#changedAt) if (isInSpan(span, key)) assert.ok(revision <= held.changedAt);
  }

  #release(choice: number): void {
    if (this.#holds.length === 0) return;
    const { held, span, expected } = this.#holds.splice(choice % this.#holds.length, 1)[0]!;
    assertSame(versionsIn(held, span), expected);
    const part = { from: 'a\0', to: 'c' };
    assertSame(
      versionsIn(held, part),
      expected.filter(({ key }) => isInSpan(part, key.toString('latin1'))),
    );
    held.release();
  }

  #beginFill(span: TextSpan): void {
    const gap = this.#fill === null ? this.cache.firstGapIn(span) : null;
    if (gap === null) return;
    this.#fill = { gap, end: beginFill(this.cache, gap, this.#revision % 2 === 0), seen: null };
  }

  async #advanceFill(maxKeys: number): Promise<void> {
    if (this.#fill === null) return;
    const { gap, end, seen } = this.#fill;
    if (seen === null) {
      this.#fill.seen = { revision: this.#revision, versions: this.#expected(gap) };
      return;
    }
    const { revision, versions } = seen;
    const isWhole = maxKeys === 0 || versions.length < maxKeys;
    await end(revision, isWhole ? { versions, to: gap.to } : pageOf(gap, versions.slice(0, maxKeys)));
    this.#fill = null;
  }
}

test('the cache matches a map through splits, joins, holds, evictions, resizes and fills that overlap writes', async () => {
  const limits = fc.record({ leafKeys: fc.constantFrom(1, 2, 4, 128), maxPinnedBytes: fc.constantFrom(0, 1 << 30) });
  const runs = fc.array(steps, { minLength: 40, maxLength: 100 });
  await fc.assert(
    fc.asyncProperty(budgets, limits, runs, async (maxBytes, drawn, run) => {
      const pair = new Pair(newCache(maxBytes, drawn));
      for (const step of run) await pair.run(step);
      pair.finish();
    }),
    { numRuns: 200 },
  );
});

function cacheWith(maxBytes: number, keyCount: number, valueBytes: (n: number) => number): RangeCache {
  const cache = newCache(maxBytes);
  overwrite(cache, keyCount, valueBytes);
  return cache;
}

const nameOf = (n: number): string => `/registry/pods/default/pod-${1_000_000 + n}`;

function overwrite(cache: RangeCache, keyCount: number, valueBytes: (n: number) => number): void {
  for (let n = 0; n < keyCount; n += 1) cache.set(nameOf(n), versionOf(nameOf(n), valueBytes(n), 2));
}

test('100 MB of values of 1 to 4 KB fit in 128 MiB', () => {
  const cache = cacheWith(128 << 20, 40_000, (n) => 1000 + ((n * 7919) % 3001));
  assert.equal(cache.keyCount, 40_000);
});

test('a large value pins no other memory, and a small one pins no leaf', () => {
  const cache = cacheWith(1 << 20, 2, (n) => (n === 0 ? MAX_PACKED_VALUE_BYTES + 1 : 1000));
  const [large, packed] = cache.find(ALL)!;
  assert.equal(large!.value!.buffer.byteLength, large!.valueBytes);
  assert.equal(cache.get(nameOf(0), large!.key, 'Request')!.value, large!.value);
  assert.notEqual(packed!.value!.buffer, VALUES.buffer);
  assert.notEqual(cache.get(nameOf(1), packed!.key, 'Request')!.value!.buffer, packed!.value!.buffer);
});

test('gets copy a value until a view is cheaper, and later writes leave that view unchanged', () => {
  const cache = cacheWith(1 << 20, 10, () => 2000);
  const get = (): Buffer => cache.get(nameOf(0), Buffer.from(nameOf(0)), 'Request')!.value!;
  const isView = (): boolean => {
    const [first, second] = [get(), get()];
    return first.buffer === second.buffer && first.byteOffset === second.byteOffset;
  };
  const overwriteOften = (firstRevision: number): void => {
    for (let n = 0; n < 20; n += 1) cache.set(nameOf(0), versionOf(nameOf(0), 2000, firstRevision + n));
  };
  overwriteOften(3);
  assert.equal(isView(), false);
  for (let n = 0; n < 20; n += 1) get();
  assert.equal(isView(), true);
  const view = get();
  const expected = Buffer.from(view);
  overwriteOften(23);
  assertSame(view, expected);
  assert.equal(isView(), false, 'a leaf that writes keep repacking must stay reusable');
});

test('values of 4 KB share few buffers', () => {
  const versions = cacheWith(10 << 20, 1000, () => 4000).find(ALL)!;
  assert.ok(new Set(versions.map(({ value }) => value!.buffer)).size < 70);
});

test('a batch copies a bounded amount of values, and the next one starts again', () => {
  const cache = cacheWith(30 << 20, 1000, () => 16_000);
  const hasValue = (n: number, reader: Reader): boolean =>
    cache.get(nameOf(n), Buffer.from(nameOf(n)), reader)!.value !== null;
  const copied = cache.findDetached(ALL, 1000)!.filter(({ value }) => value !== null).length;
  assert.equal(copied, Math.floor((8 << 20) / 16_000));
  assert.deepEqual([hasValue(0, 'Batch'), hasValue(0, 'Request')], [false, true]);
  cache.advanceTo(3);
  assert.ok(hasValue(0, 'Batch'));
});

test('writes during one long list evict leaves rather than double a large cache', () => {
  const cache = newCache(10 << 20, { maxPinnedBytes: 1 << 20 });
  overwrite(cache, 2000, () => 4000);
  const { sizeBytes } = cache;
  cache.hold(ALL);
  overwrite(cache, 2000, () => 4000);
  assert.ok(cache.sizeBytes + cache.pinnedBytes < sizeBytes + 1.2 * 2 ** 20);
});

test('the values that only a reader holds are counted apart, and shared values once', () => {
  const cache = cacheWith(30 << 20, 1000, () => 20_000);
  const { sizeBytes } = cache;
  const held = cache.hold(ALL)!;
  overwrite(cache, 500, () => 20_000);
  assert.ok(Math.abs(cache.sizeBytes / sizeBytes - 1) < 0.02, `${cache.sizeBytes} after ${sizeBytes}`);
  assert.ok(Math.abs(cache.pinnedBytes / sizeBytes - 0.5) < 0.02, `${cache.pinnedBytes} of ${sizeBytes}`);
  held.release();
  assert.equal(cache.pinnedBytes, 0);
});

test('writes during a slow list evict nothing from a nearly full cache', () => {
  const cache = cacheWith(5 << 20, 1000, () => 4000);
  cache.hold(ALL);
  overwrite(cache, 1000, () => 4000);
  assert.equal(cache.keyCount, 1000);
});

test('lists that overlap writes cannot pin ever more memory', () => {
  const cache = cacheWith(5 << 20, 1000, () => 4000);
  const holds = Array.from({ length: 20 }, () => {
    const held = cache.hold(ALL);
    overwrite(cache, 100, () => 4000);
    return held;
  });
  assert.notEqual(holds[1], null);
  assert.ok(cache.pinnedBytes < cache.maxBytes / 2, `${cache.pinnedBytes} bytes`);
  for (const held of holds) held?.release();
  assert.notEqual(cache.hold(ALL), null);
});

test('a put moves only a few records on average', (t) => {
  const cache = cacheWith(10 << 20, 1000, () => 256);
  const copies = t.mock.method(Buffer.prototype, 'copy');
  overwrite(cache, 1000, () => 256);
  assert.ok(copies.mock.callCount() < 6000, `${copies.mock.callCount()} copies`);
});

test('overwrites reuse the buffer of a leaf, unless a reader has a view of it', (t) => {
  const cache = cacheWith(10 << 20, 100, () => 256);
  const [viewed] = cache.find(ALL)!;
  overwrite(cache, 100, () => 255);
  const allocations = t.mock.method(Buffer, 'allocUnsafeSlow');
  overwrite(cache, 100, () => 254);
  assert.equal(allocations.mock.callCount(), 0);
  assertSame(viewed, versionOf(nameOf(0), 256, 2));
  assertSame(
    cache.find(ALL),
    Array.from({ length: 100 }, (_, n) => versionOf(nameOf(n), 254, 2)),
  );
});

test('a cache that has shrunk keeps no spare buffers beyond its budget', async (t) => {
  const cache = newCache(10 << 20, { keyCount: 1 });
  const versions = Array.from({ length: 500 }, (_, n) => versionOf(nameOf(n), 4000, 1));
  const { mock } = t.mock.method(Buffer, 'allocUnsafeSlow');
  await beginFill(cache, ALL, false)(1, { versions, to: null });
  const leafCount = mock.callCount();
  cache.resize(0);
  cache.resize(10 << 20);
  await beginFill(cache, ALL, false)(1, { versions, to: null });
  assert.equal(mock.callCount(), 2 * leafCount);
});

test('a large delete examines only the leaves in its range', (t) => {
  const cache = newCache(10 << 20, { leafKeys: 2 });
  overwrite(cache, 1000, () => 0);
  const ranges = new KeyRanges([100, 500].map((n) => keysOf({ from: nameOf(n), to: nameOf(n + 10) })));
  const { mock } = t.mock.method(Buffer, 'from');
  cache.drop(ranges);
  assert.ok(mock.callCount() < 100, `${mock.callCount()} buffers`);
  assert.equal(cache.keyCount, 980);
});

test('deleted keys free their memory', () => {
  const cache = cacheWith(10 << 20, 2000, () => 256);
  for (let n = 1; n < 2000; n += 1) cache.set(nameOf(n), null);
  assert.ok(cache.sizeBytes < 2000, `${cache.sizeBytes} bytes`);
});

test('an overflow keeps what fits: listed leaves, and then recently changed ones', () => {
  const cache = cacheWith(10 << 20, 1000, () => 4000);
  const spans = [300, 900, 100].map((n) => ({ from: nameOf(n), to: `${nameOf(n)}\0` }));
  cache.find(spans[0]!);
  cache.find(spans[1]!);
  cache.advanceTo(3);
  cache.set(nameOf(100), versionOf(nameOf(100), 4000, 3));
  const keptIn = (maxBytes: number): boolean[] => {
    cache.resize(maxBytes);
    return spans.map((span) => cache.firstGapIn(span) === null);
  };
  keptIn(cache.sizeBytes - 1);
  assert.ok(cache.keyCount > 900 && cache.keyCount < 1000, `${cache.keyCount} keys`);
  assert.deepEqual(keptIn(300_000), [true, true, true]);
  assert.deepEqual(keptIn(200_000), [true, true, false]);
  assert.deepEqual(keptIn(100_000), [false, true, false]);
});

test('a fill is abandoned rather than keep many changes in memory', async () => {
  const cache = newCache(1 << 30, { keyCount: 1 });
  const end = beginFill(cache, ALL, false);
  overwrite(cache, 200, () => 60_000);
  assert.equal(await end(1, { versions: [], to: null }), null);
  assert.deepEqual(cache.firstGapIn(ALL), ALL);
});

test('a range that is loaded empty may have had keys at earlier revisions', async () => {
  const cache = newCache(1 << 20, { revision: 9, keyCount: 1 });
  const span = { from: 'a', to: 'b' };
  await beginFill(cache, span, true)(9, { versions: [], to: span.to });
  assert.equal(cache.hold(span)?.changedAt, 9);
});
