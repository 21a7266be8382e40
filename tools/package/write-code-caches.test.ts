import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { cachePathOf, compileWithCache } from '../../cli/code-cache.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { isForeignCodeCache, writeCodeCaches } from './write-code-caches.ts';

const SOURCE = 'const fail = () => new Error("first"); return fail();';

function createBundle(t: TestContext): string {
  const bundle = path.join(createTestDirectory(t), 'bundle.js');
  writeFileSync(bundle, SOURCE);
  writeCodeCaches([bundle], process.execPath);
  return bundle;
}

const run = (bundle: string): Error => compileWithCache(bundle).runInThisContext()();

test('a cache is reproducible, and its stack traces name the installed file', (t) => {
  const [one, other] = [createBundle(t), createBundle(t)];
  assert.deepEqual(readFileSync(cachePathOf(one)), readFileSync(cachePathOf(other)));
  assert.equal(compileWithCache(one).cachedDataRejected, false);
  assert.ok(run(one).stack!.includes(`at fail (${one}:1:`), run(one).stack);
});

test('a stale, damaged, empty or missing cache is ignored', (t) => {
  const bundle = createBundle(t);
  const cache = cachePathOf(bundle);
  writeFileSync(bundle, SOURCE.replace('first', 'later'));
  assert.equal(run(bundle).message, 'later');
  writeFileSync(bundle, SOURCE);
  for (const content of [readFileSync(cache, 'latin1').replace('first', 'wrong'), '']) {
    writeFileSync(cache, content, 'latin1');
    assert.equal(run(bundle).message, 'first');
  }
  rmSync(cache);
  assert.equal(run(bundle).message, 'first');
});

test('only the caches are left out of a package for another architecture', () => {
  assert.ok(isForeignCodeCache(cachePathOf('a.js'), 'other'));
  assert.ok(!isForeignCodeCache(cachePathOf('a.js'), process.arch));
  assert.ok(!isForeignCodeCache('a.js', 'other'));
});
