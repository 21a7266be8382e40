/** How a member starts in a container: behind a published port, and on a volume that holds a restore. */
import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { test } from 'node:test';
import { deadEndpoint } from '../../client/testing/fake-member.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { freePorts } from '../harness/free-ports.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { type Program, run, start } from './testing/program.ts';

async function reserveMember(name: string) {
  const port = await freePorts(2);
  const [client, peer] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  const own = (dataDir: string) => [`--name=${name}`, `--data-dir=${dataDir}`];
  const etcdUrls = [
    ...['listen-client', 'advertise-client'].map((flag) => `--${flag}-urls=http://${client}`),
    ...['listen-peer', 'initial-advertise-peer'].map((flag) => `--${flag}-urls=http://${peer}`),
  ];
  return {
    client,
    peer,
    node: (dataDir: string, ...flags: string[]): Program =>
      start(['node', ...own(dataDir), `--listen-client=${client}`, `--listen-peer=${peer}`, ...flags]),
    etcd: (dataDir: string, ...flags: string[]): Program => start(['etcd', ...own(dataDir), ...etcdUrls, ...flags]),
    async call(...args: string[]): Promise<string> {
      const { code, stdout, stderr } = await run([...args, `--endpoints=${client}`, '--timeout=60s']);
      assert.equal(code, 0, stderr);
      return stdout;
    },
  };
}

test('a single member bootstraps although it cannot reach its advertised URL', async (t) => {
  const member = await reserveMember('m1');
  const advertised = `--advertise-client-url=${await deadEndpoint()}`;
  await using _running = member.node(createTestDirectory(t), '--bootstrap-expect=1', advertised);
  assert.equal(await member.call('put', 'a', '1'), 'revision 2\n');
});

test('a single member bootstraps although it requires client certificates of another CA than its own', async (t) => {
  const [server, user] = [makeTlsPaths(t), makeTlsPaths(t)];
  await issue(await makeCa('servers'), server, ['127.0.0.1']);
  await issue(await makeCa('users'), user, ['app.example']);
  const member = await reserveMember('m1');
  await using _running = member.node(
    createTestDirectory(t),
    '--bootstrap-expect=1',
    `--client-tls-cert=${server.certPath}`,
    `--client-tls-key=${server.keyPath}`,
    `--client-tls-ca=${user.caPath}`,
    '--client-tls-require-client-cert',
  );
  await member.call('put', 'a', '1', `--ca=${server.caPath}`, `--cert=${user.certPath}`, `--key=${user.keyPath}`);
  const anonymous = await run(['get', 'a', `--ca=${server.caPath}`, `--endpoints=${member.client}`, '--timeout=1s']);
  assert.match(anonymous.stderr, /no member answered/);
});

test('a member does not bootstrap beside a restore', async (t) => {
  const directory = createTestDirectory(t);
  const [first, second] = [await reserveMember('m1'), await reserveMember('m2')];
  const [original, volume, snapshot] = [`${directory}/original`, `${directory}/volume`, `${directory}/snapshot`];
  const copyRestoreTo = (dataDir: string) => cp(`${volume}/new`, `${dataDir}/new`, { recursive: true });
  {
    await using _running = first.node(original, '--bootstrap-expect=1');
    await first.call('put', 'a', '1');
    await first.call('snapshot', 'save', snapshot);
  }
  await run(['snapshot', 'restore', snapshot, `--data-dir=${volume}/new`, `--initial-cluster=m1=${first.peer}`]);

  await t.test('every way to bootstrap is refused', async () => {
    for (const launch of [
      () => first.node(volume, '--bootstrap-expect=1'),
      () => first.node(volume, `--initial-cluster=m1=http://${first.client}`),
      () => first.etcd(volume),
    ]) {
      await using refused = launch();
      await until('the refusal', () => refused.child.exitCode !== null);
      const { code, stderr } = await refused.ended;
      assert.equal(code, 1, stderr);
      assert.ok(stderr.includes(`start with --name m1 --data-dir ${volume}/new/m1.`), stderr);
    }
  });

  await t.test('a member with data starts, and another one joins it', async () => {
    await Promise.all([original, `${directory}/joiner`].map(copyRestoreTo));
    await using _first = first.node(original, '--bootstrap-expect=1');
    await using _second = second.node(`${directory}/joiner`, `--join=http://${first.client}`);
    assert.equal(await second.call('get', 'a'), '1');
  });

  await t.test('a late initial member of quorate etcd joins', async () => {
    const late = await reserveMember('m3');
    const list = `--initial-cluster=m1=http://${first.peer},m2=http://${second.peer},m3=http://${late.peer}`;
    await using _first = first.etcd(`${directory}/m1`, list);
    await using _second = second.etcd(`${directory}/m2`, list);
    await first.call('put', 'b', '2');
    await copyRestoreTo(`${directory}/m3`);
    await using _late = late.etcd(`${directory}/m3`, list);
    assert.equal(await late.call('get', 'b'), '2');
  });

  await t.test('the suggested flags serve the restored data', async () => {
    await using _running = first.node(`${volume}/new/m1`, '--bootstrap-expect=1');
    assert.equal(await first.call('get', 'a'), '1');
  });
});
