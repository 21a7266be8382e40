// @test {"needs": ["cc"]}

/** Observes the real system calls of a durable write. The simulation replaces the disk, and `kill -9` loses no data. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Disk } from '../../node/data-directory/disk.ts';

/** Writes until the sync thread has taken over from the only thread of libuv's pool. A child evaluates this source text. */
async function writeOnBothThreads(disk: Disk, directory: string, traceFile: string): Promise<void> {
  const { appendFileSync, readFileSync } = process.getBuiltinModule('node:fs');
  const file = await disk.open(`${directory}/segment`, 'create');
  await disk.syncDirectory(directory);
  do {
    if (process.uptime() > 60) throw new Error('timed out after 60 s waiting for: a write on the sync thread');
    appendFileSync(traceFile, 'resolved\n');
    await file.writeDurably([Buffer.from('batch')], 0);
  } while (new Set(readFileSync(traceFile, 'utf8').match(/\d+/g)).size < 2);
  appendFileSync(traceFile, 'resolved\n');
  await file.close();
}

test('a durable write resolves only after fdatasync, in the thread pool and in the sync thread', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-trace-'));
  const library = join(directory.path, 'traced-disk.so');
  const traceFile = join(directory.path, 'trace');
  execFileSync('cc', ['-shared', '-fPIC', '-o', library, join(import.meta.dirname, 'traced-disk.c')]);
  await writeFile(traceFile, '');
  const script = `
    import { systemDisk } from ${JSON.stringify(import.meta.resolve('../../node/data-directory/system-disk.ts'))};
    await (${writeOnBothThreads})(systemDisk, ...process.argv.slice(1));
    process.exit();`;
  execFileSync(process.execPath, ['--input-type=module', '--eval', script, directory.path, traceFile], {
    env: { LD_PRELOAD: library, TRACE_FILE: traceFile, UV_THREADPOOL_SIZE: '1' },
  });
  const steps = (await readFile(traceFile, 'utf8')).replaceAll(/ \d+/g, '').split('resolved\n');
  assert.equal(steps.shift(), 'fsync\n');
  assert.equal(steps.pop(), '');
  assert.deepEqual(new Set(steps), new Set(['write\nfdatasync\n']));
});
