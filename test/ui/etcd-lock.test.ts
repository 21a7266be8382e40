// @test {"needs": ["chromium", "etcd", "go"]}

/** Tests the console with the lock of etcd's own client. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import test from 'node:test';
import { startTestEtcd } from '../../node/etcd/testing/start-test-etcd.ts';
import { endProcess } from '../harness/end-process.ts';
import { editorErrorOf, editorNoteOf, noticeOf, openKey, rowOf } from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

test("releasing etcdctl's lock is a question, which names the key's present role", inBrowser, async (t) => {
  const { url, request } = await startTestEtcd(t);
  const contend = () => {
    const child = spawn('etcdctl', [`--endpoints=${url}`, '--dial-timeout=60s', 'lock', '--ttl=600', 'job']);
    t.after(() => endProcess(child, 'SIGKILL'));
    return { child, acquired: once(child.stdout, 'data').then(([line]) => String(line).split('\n')[0]!) };
  };
  const holder = contend();
  const holderKey = await holder.acquired;
  const waiter = contend();
  const page = await openPage(t, url, '#prefix=job/');
  await openKey(page, 'waiting, position 1');
  await page.getByRole('button', { name: 'release …' }).click();
  await editorNoteOf(page, 'Release this place in the queue?');
  assert.equal(await page.locator('#editor p.bad').count(), 0);

  await request(`/v1/leases/${BigInt(`0x${holderKey.slice('job/'.length)}`)}`, { method: 'DELETE' });
  const key = await waiter.acquired;
  const release = page.getByRole('button', { name: 'release', exact: true });
  await release.press('Enter');
  await editorErrorOf(page, "Not released: the lock's queue has changed");
  assert.equal(await page.textContent('#conflict-title'), 'This key holds the lock.');
  const successor = contend();
  await rowOf(page, 'waiting, position 1').waitFor();
  await release.press('Enter');
  await noticeOf(page, `which deleted ${key}.`);
  assert.notEqual(await successor.acquired, key);
});
