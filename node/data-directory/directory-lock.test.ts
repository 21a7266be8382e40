import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { lockDataDirectory } from './directory-lock.ts';
import { DataDirectoryInUse } from './errors.ts';

const MODULE = new URL('./directory-lock.ts', import.meta.url).href;

async function holder(directory: string): Promise<ChildProcess> {
  const program = `const { lockDataDirectory } = await import(${JSON.stringify(MODULE)});
    globalThis.lock = await lockDataDirectory(${JSON.stringify(directory)});
    console.log('locked');
    process.stdin.resume();`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: ['pipe', 'pipe', 'inherit'] });
  const [reported] = await once(child.stdout, 'data');
  assert.equal(String(reported).trim(), 'locked');
  return child;
}

async function withDirectory(run: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-lock-'));
  try {
    await run(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

test('a data directory locked by another process is rejected until that process is killed', async () => {
  await withDirectory(async (directory) => {
    const child = await holder(directory);
    await assert.rejects(lockDataDirectory(directory), DataDirectoryInUse);
    await assert.rejects(lockDataDirectory(directory), /in use by another process/);
    child.kill('SIGKILL');
    await once(child, 'exit');
    await (await lockDataDirectory(directory)).release();
  });
});

test('a lock also excludes its own process until it is released', async () => {
  await withDirectory(async (directory) => {
    const lock = await lockDataDirectory(directory);
    await assert.rejects(lockDataDirectory(directory), DataDirectoryInUse);
    await lock.release();
    await (await lockDataDirectory(directory)).release();
  });
});

test('locking creates missing parent directories, and fails if it cannot', async () => {
  if (process.platform === 'linux') await assert.rejects(lockDataDirectory('/proc/quorate/data'), { code: 'ENOENT' });
  await withDirectory(async (directory) => {
    await assert.rejects(lockDataDirectory('/dev/null/data'), { code: 'ENOTDIR' });
    await (await lockDataDirectory(join(directory, 'one/two/three'))).release();
    for (const made of ['one', 'one/two/three']) assert.equal((await stat(join(directory, made))).mode & 0o777, 0o700);
  });
});

test('a read-only data directory is rejected with the system error', async () => {
  await withDirectory(async (directory) => {
    await chmod(directory, 0o555);
    // The tests may run as root, which bypasses permissions.
    const isRoot = process.geteuid!() === 0;
    if (isRoot) process.seteuid!(65_534);
    try {
      await assert.rejects(lockDataDirectory(directory), { code: 'EACCES', syscall: 'open' });
    } finally {
      if (isRoot) process.seteuid!(0);
      await chmod(directory, 0o755);
    }
  });
});
