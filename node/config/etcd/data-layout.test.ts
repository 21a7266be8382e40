import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import test from 'node:test';
import { etcdDataProblem } from './data-layout.ts';

function problemWith(file: string): string | null {
  using volume = mkdtempDisposableSync(join(tmpdir(), 'quorate-volume-'));
  mkdirSync(dirname(join(volume.path, file)), { recursive: true });
  writeFileSync(join(volume.path, file), '');
  return etcdDataProblem(volume.path)?.replaceAll(volume.path, 'volume') ?? null;
}

for (const directory of ['.', 'data', 'default.etcd']) {
  for (const file of ['member/snap/db', 'member/snap/db.before-quorate', 'member/quorate/identity']) {
    test(`a member does not start empty beside ${join(directory, file)}`, () => {
      assert.equal(problemWith(join(directory, file))?.split(' holds ')[0], join('volume', directory));
    });
  }
}

test('a fence alone is not data', () => {
  assert.equal(problemWith('member/snap/db/file'), null);
});

test('data that was moved aside does not prevent a start', () => {
  assert.equal(problemWith('old/member/snap/db'), null);
});
