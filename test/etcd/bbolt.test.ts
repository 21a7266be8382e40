// @test {"releaseOnly": true}

/** Real bbolt checks, modifies and defragments the files that Quorate writes for etcd, at each page boundary of each tree level. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { boltFile } from '../../node/migration/snapshot-file/bolt-writer.ts';
import { numberedBuckets } from '../../node/migration/snapshot-file/testing/numbered-buckets.ts';

const SOURCE = fileURLToPath(new URL('bbolt', import.meta.url));
const run = promisify(execFile);

let directory: string;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-bbolt-'));
  await run('go', ['build', '-o', join(directory, 'bbolt'), '.'], { cwd: SOURCE });
});

after(() => rm(directory, { recursive: true, force: true }));

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, n) => from + n);
}

// A branch holds 123 of etcd's 17-byte keys, and the writer leaves 122 in each full branch. bbolt merges a leaf with a
// sibling only if keys remain in it, so most cases put two entries into each leaf.
const cases = [
  { name: "etcd's keys, first leaves", keyBytes: 17, entryBytes: 1000, counts: range(0, 13) },
  {
    name: "etcd's keys, second level",
    keyBytes: 17,
    entryBytes: 2000,
    counts: [...range(243, 250), ...range(487, 495)],
  },
  { name: "etcd's keys, third level", keyBytes: 17, entryBytes: 2000, counts: [30_014, 30_016, 30_260] },
  { name: 'four children per branch, five levels', keyBytes: 1000, entryBytes: 2000, counts: range(1, 170) },
  { name: 'keys and values on overflow pages', keyBytes: 3000, entryBytes: 9000, counts: range(1, 20) },
];

for (const { name, counts, ...shape } of cases) {
  test(`bbolt checks, deletes from and defragments the file: ${name}`, async () => {
    const file = join(directory, 'db');
    for (const count of counts) {
      await writeFile(file, boltFile(numberedBuckets({ count, ...shape })));
      const { stdout } = await run(join(directory, 'bbolt'), [file, String(count)]).catch((error: { stderr: string }) =>
        assert.fail(`${count} keys: ${error.stderr}`),
      );
      assert.equal(stdout, 'ok\n');
    }
  });
}
