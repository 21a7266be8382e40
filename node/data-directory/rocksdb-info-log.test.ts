import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFile, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { openRocksDbEngine } from './rocksdb-engine.ts';
import { MAX_INFO_LOG_BYTES } from './rocksdb-info-log.ts';

test("RocksDB's logs grow neither with restarts nor with uptime", async (t) => {
  const directory = createTestDirectory(t);
  t.mock.timers.enable({ apis: ['setInterval'] });
  for (let run = 0; run < 3; run += 1) await (await openRocksDbEngine(directory)).close();
  const engine = await openRocksDbEngine(directory);
  await appendFile(join(directory, 'LOG'), randomBytes(MAX_INFO_LOG_BYTES + 1));
  t.mock.timers.tick(60_000);
  await engine.close();
  assert.equal((await readdir(directory)).filter((name) => name.startsWith('LOG')).length, 2);
  assert.ok((await stat(join(directory, 'LOG'))).size < 1 << 20);
});
