// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { gunzipSync } from 'node:zlib';
import fc from '../../test/fast-check.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { MemoryEngine } from '../store/testing/memory-engine.ts';
import { digestBackend, readBackend, withBuckets } from './etcd-directory/backend.ts';
import { reasonOf } from './import-etcd.ts';
import { loadEtcdDatabase } from './snapshot-file/load-database.ts';

const intact = gunzipSync(readFileSync(new URL('snapshot-file/testing/etcd-3.7.snapshot.gz', import.meta.url)));
/** Most of the file is padding. */
const usedOffsets = [...intact.keys()].filter((at) => intact.subarray(Math.max(0, at - 3), at + 1).some(Boolean));

test('a damaged database is imported, or refused with a remedy', async (t) => {
  const path = join(createTestDirectory(t), 'db');
  const reasons = new Set<string>();
  const offset = fc.noBias(fc.nat(usedOffsets.length - 1)).map((n) => usedOffsets[n]!);
  const damage = fc.tuple(
    offset,
    fc.oneof(fc.uint8Array({ minLength: 1, maxLength: 2 }), fc.constant(Buffer.alloc(9, 0xff))),
  );
  const property = fc.property(damage, async ([at, changed]) => {
    const bytes = Buffer.from(intact);
    Buffer.from(changed).copy(bytes, at);
    writeFileSync(path, bytes);
    try {
      await readBackend(path);
      const { sha256 } = await digestBackend(path, t.signal);
      await withBuckets(path, (buckets) =>
        loadEtcdDatabase({ buckets, sha256 }, new MemoryEngine(), { keepsRevisions: true, omitsValues: false }),
      );
    } catch (error) {
      const reason = reasonOf(error);
      if (reason === null) throw error;
      assert.match(reason, /restore a backup/);
      reasons.add(reason);
    }
  });
  await fc.assert(property, { numRuns: 200 });
  assert.ok(reasons.size > 5, [...reasons].join('\n'));
});
