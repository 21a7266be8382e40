import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, readdirSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { inScratchDirectory } from './scratch-directory.ts';

const OWNER = `
  import { writeFileSync } from 'node:fs';
  import { inScratchDirectory } from ${JSON.stringify(import.meta.resolve('./scratch-directory.ts'))};
  await inScratchDirectory((directory) => {
    writeFileSync(directory + '/keys', 'plain text');
    process.stdout.write(directory + '/keys');
    return new Promise((resolve) => process.stdin.on('data', resolve));
  });`;

test("the next command removes a killed command's files, but not those of a running one", async (t) => {
  const root = createTestDirectory(t);
  const original = tmpdir();
  process.env['TMPDIR'] = root;
  t.after(() => {
    process.env['TMPDIR'] = original;
  });
  const owner = spawn(process.execPath, ['--input-type=module', '--eval', OWNER], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  t.after(() => owner.kill('SIGKILL'));
  const file = String(await once(owner.stdout, 'data'));
  assert.equal(statSync(dirname(dirname(file))).mode & 0o777, 0o700);

  await inScratchDirectory(async (outer) => {
    await inScratchDirectory(async (inner) => assert.deepEqual(readdirSync(inner), []));
    assert.ok(existsSync(outer) && existsSync(file));
  });

  owner.kill('SIGKILL');
  await once(owner, 'exit');
  await inScratchDirectory(async () => assert.ok(!existsSync(file)));
  assert.deepEqual(readdirSync(root), []);
});

test('TMPDIR may be a shared directory that its users cannot list', (t) => {
  const root = createTestDirectory(t);
  const command = `
    import { inScratchDirectory } from ${JSON.stringify(import.meta.resolve('./scratch-directory.ts'))};
    // The tests may run as root, which bypasses permissions.
    if (process.getuid() === 0) process.setuid(65534);
    await inScratchDirectory(async (directory) => process.stdout.write(directory));`;
  chmodSync(root, 0o1333);
  try {
    const used = execFileSync(process.execPath, ['--input-type=module', '--eval', command], { env: { TMPDIR: root } });
    assert.ok(String(used).startsWith(root));
  } finally {
    chmodSync(root, 0o700);
  }
});
