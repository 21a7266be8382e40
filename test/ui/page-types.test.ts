import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import test from 'node:test';

test("the page's scripts type-check against the API types", () => {
  const root = path.join(import.meta.dirname, '../..');
  const tsc = path.join(root, 'node_modules/typescript/bin/tsc');
  const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', 'node/console'], { cwd: root, encoding: 'utf8' });
  assert.equal(status, 0, stdout);
});
