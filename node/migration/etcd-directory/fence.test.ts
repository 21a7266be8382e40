import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { systemDisk } from '../../data-directory/system-disk.ts';
import { fenceEtcd, isFenced, keepFenced, repairFence, unfenceEtcd } from './fence.ts';
import { findEtcdFiles } from './source.ts';

function dataDirectory(t: TestContext): { root: string; snap: string; database: string } {
  const root = createTestDirectory(t);
  const snap = join(root, 'member/snap');
  for (const directory of [snap, join(root, 'member/quorate')]) fs.mkdirSync(directory, { recursive: true });
  return { root, snap, database: join(snap, 'db') };
}

/** etcd opens its database with these flags. */
function assertUnusable(database: string, code: string): void {
  assert.throws(() => fs.openSync(database, fs.constants.O_RDWR | fs.constants.O_CREAT), { code });
}

test('the link of 0.3.0 stops etcd throughout an interrupted conversion, and can be removed afterward', async (t) => {
  const { root, snap, database } = dataDirectory(t);
  fs.writeFileSync(`${database}.before-quorate`, 'data');
  fs.symlinkSync('fenced-by-quorate/see-FENCED.txt', database);
  const fail = (code: string) => () => Promise.reject(Object.assign(new Error(code), { code }));
  const { mock } = t.mock.method(systemDisk, 'syncDirectory', fail('EIO'));
  await assert.rejects(fenceEtcd(root), { code: 'EIO' });
  assertUnusable(database, 'ENOENT');
  mock.mockImplementation(fail('ENOSPC'));
  await fenceEtcd(root);
  assertUnusable(database, 'ENOENT');
  mock.restore();
  await fenceEtcd(root);
  assertUnusable(database, 'EISDIR');
  await unfenceEtcd(root);
  assert.deepEqual([fs.readdirSync(snap), fs.readFileSync(database, 'utf8')], [['db'], 'data']);
});

test('a running member restores a deleted fence, also when it stops, but not in a restored or wiped member', async (t) => {
  const { root, database } = dataDirectory(t);
  await repairFence(root);
  assert.ok(isFenced(root));

  fs.rmdirSync(database);
  fs.writeFileSync(database, 'restored');
  await repairFence(root);
  assert.equal(fs.readFileSync(database, 'utf8'), 'restored');

  fs.rmSync(join(root, 'member'), { recursive: true });
  await repairFence(root);
  assert.deepEqual(fs.readdirSync(root), []);

  fs.mkdirSync(join(root, 'member/quorate'), { recursive: true });
  const stop = new AbortController();
  const keeping = keepFenced(root, stop.signal);
  stop.abort();
  await keeping;
  assert.ok(isFenced(root));
});

for (const fence of ['directory', 'link of 0.3.0']) {
  test(`a backup that cp has put into the fence is not silently ignored: ${fence}`, async (t) => {
    const { root, database } = dataDirectory(t);
    if (fence !== 'directory') fs.symlinkSync('fenced-by-quorate/see-FENCED.txt', database);
    await fenceEtcd(root);
    fs.writeFileSync(join(database, '.keep'), '');
    assert.equal(await findEtcdFiles(root, null), null);
    fs.writeFileSync(join(database, 'backup.db'), 'data');
    await assert.rejects(findEtcdFiles(root, null), /db\/backup\.db was copied or moved into the fence/);
  });
}
