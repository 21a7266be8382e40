import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { readManifest } from './changed-cluster.ts';

const text =
  'apiVersion: quorate.dev/v1\r\nkind: RaftCluster\r\nmetadata:\r\n  name: db\r\nspec:\r\n  replicas: 3\r\n---\r\n';

test('a manifest is read regardless of its encoding and of other objects in the file', async (t) => {
  const directory = createTestDirectory(t);
  const file = path.join(directory, 'db.yaml');
  const read = async (content: Buffer | string) => {
    await writeFile(file, content);
    return readManifest(file);
  };
  const wanted = { name: 'db', namespace: null, spec: { replicas: 3 }, rest: {} };
  const raft = { kind: 'RaftCluster', metadata: { name: 'db' }, spec: { replicas: 3 } };
  const list = JSON.stringify({ kind: 'List', items: [{ kind: 'Secret' }, raft] });
  for (const content of [text, `\ufeff${text}`, Buffer.from(`\ufeff${text}`, 'utf16le'), list])
    assert.deepEqual(await read(content), wanted);
  await assert.rejects(read('kind: Secret'), /db\.yaml must contain exactly one RaftCluster, but contains 0/);
  await assert.rejects(read('kind: [RaftCluster'), /db\.yaml: /);
});
