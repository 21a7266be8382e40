/** Tests that a start after a crash is as fast as any other. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { memberNodeFlags } from '../../cli/memory-flags.ts';
import { endProcess } from '../harness/end-process.ts';
import { freePorts } from '../harness/free-ports.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';

const CLI = join(import.meta.dirname, '../../cli/main.ts');

test('a killed member has already saved its compile cache for the next start', async (t) => {
  const directory = createTestDirectory(t);
  const cache = join(directory, 'cache');
  const port = await freePorts(2);
  const settings = [`--listen-client=127.0.0.1:${port}`, `--listen-peer=127.0.0.1:${port + 1}`];
  // With a member's Node flags, the process does not re-execute itself, which would make it use the tree's cache.
  const member = spawn(
    process.execPath,
    [...memberNodeFlags, CLI, 'node', `--data-dir=${directory}/data`, ...settings],
    {
      env: { ...process.env, NODE_COMPILE_CACHE: cache },
      stdio: ['ignore', 'ignore', 'pipe'],
    },
  );
  for await (const line of createInterface({ input: member.stderr })) if (line.includes('"event":"serving"')) break;
  assert.equal(member.exitCode, null);
  await endProcess(member);
  const files = await readdir(cache, { recursive: true });
  assert.ok(files.length > 500, `${files.length} files`);
});
