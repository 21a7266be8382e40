import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { measureMissing } from './all.ts';

test('a second run repeats only the measurement that failed', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'quorate-bench-'));
  const print = (text: string, code: number) =>
    [process.execPath, '-p', `process.exitCode = ${code}; '${text}'`] as const;
  assert.deepEqual(await measureMissing({ a: print('first', 1), b: print('first', 0) }, directory.path), ['a']);
  assert.deepEqual(await measureMissing({ a: print('second', 0), b: print('second', 0) }, directory.path), []);
  const results = ['a.txt', 'b.txt'].map((name) => readFileSync(join(directory.path, name), 'utf8'));
  assert.deepEqual(results, ['second\n', 'first\n']);
});
