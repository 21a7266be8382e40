import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { measureMissing } from './all.ts';

test('a second run repeats only the measurement that failed', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'quorate-bench-'));
  const script = join(directory.path, 'benchmark.cjs');
  writeFileSync(script, 'console.log(process.argv[2]); process.exitCode = Number(process.argv[3]);');
  assert.deepEqual(await measureMissing(script, { a: ['first', '1'], b: ['first', '0'] }, directory.path), ['a']);
  assert.deepEqual(await measureMissing(script, { a: ['second', '0'], b: ['second', '0'] }, directory.path), []);
  const results = ['a.txt', 'b.txt'].map((name) => readFileSync(join(directory.path, name), 'utf8'));
  assert.deepEqual(results, ['second\n', 'first\n']);
});
