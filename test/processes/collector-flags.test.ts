// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { memberEnvironment, memberNodeFlags } from '../../cli/memory-flags.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';

const CLI = join(import.meta.dirname, '../../cli/main.ts');
/** Ends the member at its first collector flag, before it opens a file or a port. */
const PRINT_FLAG = `data:text/javascript,import v8 from 'node:v8';
  v8.setFlagsFromString = (flag) => { console.log(flag); process.exit(); };`;

test('a large cache in the configuration file lowers the garbage that V8 allows', async (t) => {
  const directory = createTestDirectory(t);
  const config = join(directory, 'member.yaml');
  writeFileSync(config, 'cache-size: 1GiB\n');
  const settings = [`--config=${config}`, `--data-dir=${directory}/data`, '--memory-limit=4GiB'];
  const member = spawn(process.execPath, [...memberNodeFlags, `--import=${PRINT_FLAG}`, CLI, 'node', ...settings], {
    env: { ...process.env, ...memberEnvironment },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [output] = await Promise.all([member.stdout.toArray(), once(member, 'exit')]);
  assert.equal(output.join(''), '--heap-growing-percent=30\n');
});
