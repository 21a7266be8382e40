/** Runs the offline and live migrations of docs/migration/ against a real etcd. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { parseConfig } from '../../node/config/parse-config.ts';
import { aboutSetting, settingNames } from '../../node/config/settings.ts';
import { UpCluster } from '../cli/testing/cluster.ts';
import { start } from '../cli/testing/program.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { freePorts } from '../harness/free-ports.ts';
import { RealEtcd } from '../harness/real-etcd.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { linesOf, root } from './console-lines.ts';
import { shellIn } from './loopback.ts';

test('an offline migration preserves revisions, and so does the rollback to etcd', async (t) => {
  await using directory = await temporaryDirectory();
  const etcd = await RealEtcd.start();
  t.after(() => etcd.remove());
  await etcdctl(etcd.url, 'put', 'kept', 'safe');
  const port = await freePorts(2);
  const shell = shellIn(directory.path);
  const [save, restore, up] = linesOf('docs/migration/offline.md').map(({ text }) => text);
  await shell.run(save!.replace('http://10.0.1.1:2379', etcd.url));
  await shell.run(`${restore} --members=1 --port=${port}`);
  await using program = start(up!.replace(' moved', ` ${directory.path}/moved`).split(' ').slice(1));
  await program.printed('The cluster is ready');
  assert.match(await etcdctl(`http://127.0.0.1:${port}`, 'get', 'kept', '--write-out=fields'), /"ModRevision" : 2\n/);
  await shell.run(`export QUORATE_ENDPOINTS=http://127.0.0.1:${port}`);
  const back = linesOf('docs/migration/rollback.md', 'To a new etcd').map(({ text }) => text);
  assert.equal(back.pop(), 'etcd --data-dir back');
  for (const text of back) await shell.run(text);
  // The documented command, on free ports.
  const again = await RealEtcd.start(['--name=default', `--data-dir=${directory.path}/back`]);
  t.after(() => again.remove());
  assert.match(await etcdctl(again.url, 'get', 'kept', '--write-out=fields'), /"ModRevision" : 2\n/);
});

test('the kubeadm guide configures an external etcd that matches the manifest', () => {
  const page = readFileSync(path.join(root, 'docs/migration/kubeadm.md'), 'utf8');
  const { etcd } = parse(/```yaml\n(etcd:\n +external:.*?)```/s.exec(page)![1]!);
  const { metadata, spec } = parse(readFileSync(path.join(root, 'examples/machines/kubeadm.yaml'), 'utf8'));
  assert.deepEqual(Object.keys(etcd), ['external']);
  const pki = spec.volumes.find(({ name }: { name: string }) => name === 'pki').hostPath.path;
  assert.equal(etcd.external.caFile, `${pki}/ca.crt`);
  for (const endpoint of etcd.external.endpoints as string[]) {
    assert.ok(spec.containers[0].args.includes(`--advertise-client-url=${endpoint.replace(/[\d.]+/, 'ADDRESS')}`));
  }
  assert.equal(metadata.labels?.component, undefined, 'kubeadm would mistake the pod for a local etcd');
});

test('the kubeadm manifest uses only valid settings', () => {
  const text = readFileSync(path.join(root, 'examples/machines/kubeadm.yaml'), 'utf8').replaceAll(
    'ADDRESS',
    '10.0.0.1',
  );
  const [, ...args] = parse(text).spec.containers[0].args as string[];
  const flags = args.map((one): [string, string | true] => {
    const [name, value = true] = one.slice(2).split('=');
    return [name!, value];
  });
  const known = new Set(settingNames.map((name) => aboutSetting(name).flag));
  assert.deepEqual(
    flags.filter(([name]) => !known.has(name)),
    [],
  );
  assert.equal(parseConfig(Object.fromEntries(flags), {}, () => '').name, 'NAME');
});

test('a live migration replicates from etcd and then fences it', async (t) => {
  await using directory = await temporaryDirectory();
  await using cluster = await UpCluster.start(1);
  const etcd = await RealEtcd.start();
  t.after(() => etcd.remove());
  const [old, ours] = [etcd.url, cluster.endpoints[0]!];
  await etcdctl(old, 'put', 'a', '1');
  const [follow, takeOver] = linesOf('docs/migration/live.md').map(({ text }) =>
    text.replaceAll('http://10.0.1.1:2379', old).replaceAll('http://10.0.0.1:2379', ours),
  );
  {
    await using _following = start(follow!.split(' ').slice(1));
    const get = (key: string) => cluster.client.get(key, { consistency: 'serializable' });
    // The standby rejects reads during its first copy.
    await until('the key', () => get('a'), { retryOnError: true });
    await etcdctl(old, 'put', 'b', '1');
    await until('the next key', async () => ((await get('b')) === null ? null : true));
  }
  await shellIn(directory.path).run(takeOver!);
  await cluster.client.put('b', '2');
  await assert.rejects(etcdctl(old, 'put', 'b', '3'), /corrupt/);
});
