import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, statSync } from 'node:fs';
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
  process.env['TMPDIR'] = root;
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
