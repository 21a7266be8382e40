import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { reasonOf } from './file-error-reason.ts';

const { dirname: DIRECTORY, filename: FILE } = import.meta;

test('a wrong path is explained with a remedy, without repeating the path', async () => {
  const reasonFor = (path: string) => readFile(path, 'utf8').catch(reasonOf);
  assert.equal(await reasonFor(join(DIRECTORY, 'missing')), 'no such file or directory: check the path');
  assert.equal(await reasonFor(join(FILE, 'below')), 'a part of the path is not a directory: check the path');
  assert.equal(await reasonFor(DIRECTORY), 'it is a directory: specify a file');
  assert.equal(reasonOf(new Error('something else')), 'something else');
});
