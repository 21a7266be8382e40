// @test {"suite": "packaging", "needs": ["git-history"]}

/** Tests the errors that the command prints when a release cannot be built yet. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';

test('all release blockers are reported at once as plain messages, and nothing is built', (t) => {
  const directory = createTestDirectory(t);
  writeFileSync(path.join(directory, 'photo'), '');
  const args = ['--out', directory, '--image', 'Quorate:latest', '--sign-with', path.join(directory, 'key')];
  const { status, stderr } = spawnSync(process.execPath, [path.join(import.meta.dirname, 'main.ts'), ...args], {
    encoding: 'utf8',
    // Leave only git on PATH, which is needed to inspect the work tree.
    env: { ...process.env, PATH: gitDirectory() },
  });
  assert.equal(status, 1);
  assert.match(stderr, /^go is not installed \(https:/m);
  assert.match(stderr, /^helm is not installed \(https:/m);
  assert.match(stderr, /^\S+ is not empty: choose another directory, or remove it first$/m);
  assert.match(stderr, /^--image Quorate:latest must be an image name without a tag/m);
  assert.match(stderr, /^--sign-with \S+: no such file$/m);
  assert.doesNotMatch(stderr, /^ +at /m);

  function gitDirectory(): string {
    const [git] = spawnSync('sh', ['-c', 'command -v git'], { encoding: 'utf8' }).stdout.split('\n');
    const only = path.join(directory, 'bin');
    spawnSync('mkdir', [only]);
    spawnSync('ln', ['-s', git!, path.join(only, 'git')]);
    return only;
  }
});
