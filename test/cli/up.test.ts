// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { listChildMemberFlags } from '../../cli/memory-flags.ts';
import { decidePlan, recordOf } from '../../cli/up/plan.ts';
import { createClient } from '../../client/client.ts';
import { deadEndpoint } from '../../client/testing/fake-member.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { run, start } from './testing/program.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

function endpointsFrom(port: number): string[] {
  return [0, 2, 4].map((offset) => `http://127.0.0.1:${port + offset}`);
}

test('up runs a cluster, stops it on Ctrl-C, and restarts with the same data', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(6);
  const args = ['up', `--port=${port}`, `--data-dir=${directory.path}/data`];
  {
    await using program = start(args, { env: { npm_lifecycle_event: '' } });
    await program.printed('\n  quorate put greeting hello\n');
    await program.printed(/m1 .*\n(.*\n)*m3 /);
    assert.match(program.stdout, /MEMBER +ENDPOINT +ROLE +TERM +COMMIT\n/);
    assert.match(program.stdout, new RegExp(`export QUORATE_ENDPOINTS=${endpointsFrom(port).join(',')}`));
    await program.printed(`The web console is at http://127.0.0.1:${port}/ui\n`);
    const [first, second, third] = endpointsFrom(port).map((endpoint) => createClient({ endpoints: [endpoint] }));
    const { revision } = await first!.put('greeting', 'hello');
    for (const client of [second!, third!]) assert.equal((await client.get('greeting'))?.modRevision, revision);
    program.child.kill('SIGINT');
    const { code, stdout } = await program.ended;
    assert.equal(code, 0);
    assert.match(stdout, /all members have stopped\n$/);
  }
  await using again = start(['up', `--data-dir=${directory.path}/data`]);
  await again.printed('The cluster is ready');
  assert.equal((await createClient({ endpoints: endpointsFrom(port) }).get('greeting'))?.value, 'hello');

  const second = await run(args);
  assert.equal(second.code, 1);
  assert.match(second.stderr, /^quorate: the data directory .* is in use by another process.*\n$/);
  const elsewhere = await run(['up', `--port=${port}`, `--data-dir=${directory.path}/other`]);
  assert.equal(elsewhere.code, 1);
  assert.match(elsewhere.stderr, new RegExp(`^quorate: port ${port}, which member m1 needs, is in use: .*\n$`));
});

test('up --port 0 chooses free ports, reuses them, and ignores a proxy', async () => {
  await using directory = await temporaryDirectory();
  const env = { NODE_USE_ENV_PROXY: '1', http_proxy: await deadEndpoint(), no_proxy: 'none.invalid' };
  const write = async (): Promise<[string, number]> => {
    await using program = start(['up', '--members=1', '--port=0'], { cwd: directory.path, env });
    await program.printed('The web console');
    const endpoint = /export QUORATE_ENDPOINTS=(.*)/.exec(program.stdout)![1]!;
    return [endpoint, (await createClient({ endpoints: [endpoint], timeoutMs: 60_000 }).put('a', '1')).revision];
  };
  const [endpoint] = await write();
  // Only a default directory that up creates gets this file.
  const gitignore = `${directory.path}/.quorate/.gitignore`;
  assert.equal(await readFile(gitignore, 'utf8'), '*\n');
  await rm(gitignore);
  assert.deepEqual(await write(), [endpoint, 3]);
  await assert.rejects(readFile(gitignore), { code: 'ENOENT' });
});

test('a stuck up says what it waits for', async () => {
  await using directory = await temporaryDirectory();
  await writeFile(`${directory.path}/m1`, '');
  await using program = start(['up', '--members=1', '--port=0', `--data-dir=${directory.path}`]);
  await until(() => /still waiting for m1 at http:\S+ \(connection refused/.test(program.stdout));
});

test('a member exits if its parent disconnects while it loads', async (t) => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  const flags = [
    `--data-dir=${directory.path}`,
    `--listen-client=127.0.0.1:${port}`,
    `--listen-peer=127.0.0.1:${port + 1}`,
  ];
  const delay =
    '--import=data:text/javascript,await new Promise((resolve) => process.once("disconnect", resolve).send(1))';
  const member = spawn(process.execPath, [...listChildMemberFlags(), delay, CLI, 'node', ...flags], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  t.after(() => member.kill('SIGKILL'));
  member.once('message', () => member.disconnect());
  await until(() => member.signalCode === 'SIGTERM' || member.exitCode === 0);
});

test('an empty member names --bootstrap-expect, unless the operator runs it or it joins a cluster', async () => {
  for (const flags of [[], ['--prestop-key=0123456789abcdef'], [`--join=${await deadEndpoint()}`]]) {
    await using directory = await temporaryDirectory();
    const port = await freePorts(2);
    const addresses = [`--listen-client=127.0.0.1:${port}`, `--listen-peer=127.0.0.1:${port + 1}`];
    await using program = start(['node', `--data-dir=${directory.path}`, ...addresses, ...flags]);
    const [message] = await until(() => /no data: waiting.*\n/.exec(program.stderr));
    assert.equal(message.includes('--bootstrap-expect 1'), flags.length === 0, message);
  }
});

test('up reports a port in use before it starts anything', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(6);
  const other = createServer().listen(port + 3, '127.0.0.1');
  await once(other, 'listening');
  const { code, stdout, stderr } = await run(['up', `--port=${port}`, `--data-dir=${directory.path}/data`]);
  other.close();
  assert.deepEqual([code, stdout], [1, '']);
  assert.match(stderr, new RegExp(`^quorate: port ${port + 3}, which member m2 needs, is in use: .*\n$`));
});

test('the members of up honor a heap limit in NODE_OPTIONS', async () => {
  await using directory = await temporaryDirectory();
  const args = ['up', '--members=1', `--port=${await freePorts(2)}`, `--data-dir=${directory.path}/data`];
  await using program = start(args, { env: { NODE_OPTIONS: '--max-old-space-size=300' } });
  await program.printed('The cluster is ready');
  const [member] = await childrenOf(program.child.pid!);
  const commandLine = await readFile(`/proc/${member}/cmdline`, 'utf8');
  assert.match(commandLine, /--max-semi-space-size/);
  assert.doesNotMatch(commandLine, /--max-old-space-size/);
});

test('up restarts a killed member, and its members exit when it is killed', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  // A member that overrode this size itself would lose its IPC channel.
  const env = { NODE_OPTIONS: '--max-old-space-size=4096', QUORATE_MEMORY_LIMIT: '1GiB' };
  await using program = start(['up', '--members=1', `--port=${port}`, `--data-dir=${directory.path}/data`], { env });
  await program.printed('The cluster is ready');
  const client = createClient({ endpoints: [`http://127.0.0.1:${port}`], timeoutMs: 60_000 });
  await client.put('a', '1');
  const [member] = await childrenOf(program.child.pid!);
  process.kill(member!, 'SIGKILL');
  await program.printed('m1 was killed by SIGKILL; restarting it in 0.5 s');
  assert.equal((await client.get('a'))?.value, '1');

  const [restarted] = await childrenOf(program.child.pid!);
  assert.notEqual(restarted, member);
  program.child.kill('SIGKILL');
  await program.ended;
  await until(() => !isAlive(restarted!));
});

for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
  test(`the cluster stops when npm start receives ${signal}`, async () => {
    await using directory = await temporaryDirectory();
    const port = await freePorts(2);
    const args = ['start', '--', '--members=1', `--port=${port}`, `--data-dir=${directory.path}/data`];
    // npm would otherwise ask the registry for updates.
    const env = { ...process.env, npm_config_update_notifier: 'false' };
    const npm = spawn('npm', args, { cwd: ROOT, env, stdio: ['ignore', 'pipe', 'inherit'] });
    for await (const line of createInterface({ input: npm.stdout }))
      if (line.endsWith('quorate status')) {
        assert.equal(line, '  npx quorate status');
        break;
      }
    const [up] = await childrenOf(npm.pid!);
    const [member] = await childrenOf(up!);
    npm.kill(signal);
    await until(() => !isAlive(up!) && !isAlive(member!));
  });
}

test('a Ctrl-C that arrives from the terminal and from npm stops the members cleanly', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  await using program = start(['up', '--members=1', `--port=${port}`, `--data-dir=${directory.path}/data`]);
  await program.printed('The cluster is ready');
  program.child.kill('SIGINT');
  await program.printed('stopping; press Ctrl-C again to kill the members');
  program.child.kill('SIGINT');
  assert.equal((await program.ended).code, 0);
  await program.printed('all members have stopped');
});

test('a second Ctrl-C kills members that do not stop', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  await using program = start(['up', '--members=1', `--port=${port}`, `--data-dir=${directory.path}/data`]);
  await program.printed('The cluster is ready');
  const [member] = await childrenOf(program.child.pid!);
  process.kill(member!, 'SIGSTOP');
  program.child.kill('SIGINT');
  await program.printed('stopping; press Ctrl-C again to kill the members');
  const pressingAgain = setInterval(() => program.child.kill('SIGINT'), 100);
  const { code } = await program.ended;
  clearInterval(pressingAgain);
  assert.equal(code, 1);
  assert.equal(isAlive(member!), false);
});

test('up reports a removed data directory, restarts no member, and stops gracefully', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  const dataDir = `${directory.path}/data`;
  await using program = start(['up', '--members=1', `--port=${port}`, `--data-dir=${dataDir}`]);
  await program.printed('The cluster is ready');
  await rm(dataDir, { recursive: true });
  const [member] = await childrenOf(program.child.pid!);
  process.kill(member!, 'SIGKILL');
  await program.printed(`m1 was killed by SIGKILL; not restarting it because ${dataDir} no longer exists`);
  program.child.kill('SIGINT');
  assert.deepEqual([(await program.ended).code, (await program.ended).stderr], [0, '']);
});

test('node reports a problem in one line, and exits with code 1', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  await using other = createServer().listen(port, '127.0.0.1');
  await once(other, 'listening');
  const own = [
    `--data-dir=${directory.path}/m`,
    `--listen-client=127.0.0.1:${port}`,
    `--listen-peer=127.0.0.1:${port + 1}`,
    '--log-level=silent',
  ];
  await writeFile(`${directory.path}/file`, '');
  await mkdir(`${directory.path}/of-up`);
  await writeFile(`${directory.path}/of-up/cluster.json`, '{}');
  const inUse = (flag: string) => new RegExp(`^quorate: cannot listen on .*:${port}: the port is in use.* ${flag}\n$`);
  for (const [args, message] of [
    [own, inUse('--listen-client')],
    // A member opens its peer port only when it joins, so a late check would fail after it was added.
    [[own[0]!, `--listen-client=127.0.0.1:${port + 1}`, `--listen-peer=127.0.0.1:${port}`], inUse('--listen-peer')],
    [['--listen-client=192.0.2.1:1', own[0]!], /192\.0\.2\.1:1: this machine has no such address/],
    [
      [`--data-dir=${directory.path}/file`],
      /^quorate: cannot use the data directory .*: choose another with --data-dir\n$/,
    ],
    [[`--data-dir=${directory.path}/of-up`], /^quorate: .* was created by quorate up .*\n$/],
    [
      [own[0]!, `--listen-client=127.1:${port + 1}`, own[2]!],
      /^quorate: --listen-peer: .* is already used by --listen-client: .*\n$/,
    ],
    [
      [own[0]!, `--client-tls-cert=${directory.path}/no`, `--client-tls-key=${directory.path}/file`],
      /^quorate: --client-tls-cert: cannot use .*\/no: no such file or directory: check the path\n$/,
    ],
    [['--name={{interface no0}}'], /^quorate: --name: '\{\{interface no0\}\}': .*\n$/],
    [['--election-timeout=50'], /^quorate: --election-timeout: '50' must be a duration such as .*\n$/],
    [['--join=http://a', '--initial-cluster=m=http://b'], /^quorate: .*choose one way.*\n$/],
  ] as [string[], RegExp][]) {
    const { code, stderr } = await run(['node', ...args]);
    assert.equal(code, 1);
    assert.match(stderr, message);
  }
});

async function childrenOf(pid: number): Promise<number[]> {
  return (await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')).trim().split(' ').map(Number);
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

test('up fails with a message for a data directory that Node would try to create forever', async () => {
  const { code, stderr } = await run(['up', '--data-dir=/proc/none']);
  assert.equal(code, 1);
  assert.match(stderr, /^quorate: cannot use the data directory \/proc\/none: .*: choose another with --data-dir\n$/);
});

test('up does not send an existing cluster to another data directory', async () => {
  await using directory = await temporaryDirectory();
  await writeFile(`${directory.path}/cluster.json`, recordOf(decidePlan({}, null, directory.path)));
  await mkdir(`${directory.path}/lock`);
  const { stderr } = await run(['up', `--data-dir=${directory.path}`]);
  assert.match(stderr, /: check that its disk is writable and has free space\n$/);
});
