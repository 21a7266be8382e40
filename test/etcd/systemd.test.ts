// @test {"needs": ["python"], "releaseOnly": true}

/** Starts the launcher under the name `etcd`, as a unit with `Type=notify` does. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { notifySystemd } from '../../platform/process/systemd.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { listen } from './notify-socket.ts';

const BIN = join(import.meta.dirname, '../../bin');

test('the main process notifies systemd once it accepts writes, and stops cleanly', async () => {
  await using directory = await temporaryDirectory();
  const [link, socket, logFile] = ['etcd', 'notify', 'log'].map((name) => join(directory.path, name));
  symlinkSync(join(BIN, 'quorate-etcd'), link!);
  await using systemd = await listen(socket!);
  const port = await freePorts(2);
  const [client, peer] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
  const args = ['-name', 'a', '-listen-client-urls', client, '-advertise-client-urls', client, '--snapshot-count=5'];
  const env = {
    PATH: process.env['PATH'],
    NOTIFY_SOCKET: socket!,
    ETCD_DATA_DIR: join(directory.path, 'data'),
    ETCD_LISTEN_PEER_URLS: peer,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peer,
    ETCD_LOG_OUTPUTS: `stderr,${logFile}`,
  };
  using member = spawn(link!, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  const ended = Promise.all([once(member, 'exit'), text(member.stderr)]);

  assert.equal(await Promise.race([systemd.next(), ended]), `${member.pid} READY=1`);
  const put = await fetch(`${client}/v3/kv/put`, { method: 'POST', body: '{"key": "YQ==", "value": "Yg=="}' });
  assert.equal(put.status, 200, await put.text());
  const commandLine = readFileSync(`/proc/${member.pid}/cmdline`, 'utf8');
  assert.match(commandLine, /^etcd\0.*--max-old-space-size=/);
  assert.ok(commandLine.endsWith(`\0${args.join('\0')}\0`), commandLine);
  assert.equal(readFileSync(`/proc/${member.pid}/comm`, 'utf8'), 'etcd\n');

  member.kill('SIGTERM');
  const [[code], stderr] = await ended;
  assert.equal(code, 0, stderr);
  for (const log of [stderr, readFileSync(logFile!, 'utf8')]) {
    const lines = log
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    assert.equal(lines.filter(({ flag }) => flag === '--snapshot-count').length, 1);
    assert.equal(lines.filter(({ msg }) => msg === 'ready to serve client requests').length, 1);
    assert.match(log, /"status":"SERVING"/);
  }
});

test('a link named etcd to the quorate executable runs quorate etcd', async () => {
  await using directory = await temporaryDirectory();
  const link = join(directory.path, 'etcd');
  symlinkSync(join(BIN, 'quorate.cjs'), link);
  assert.match(execFileSync(link, ['--version'], { encoding: 'utf8' }), /^etcd Version: [\d.]+\nQuorate Version: /);
});

test('a copy of the launcher finds its package on the PATH', async () => {
  await using directory = await temporaryDirectory();
  const copy = join(directory.path, 'etcd');
  copyFileSync(join(BIN, 'quorate-etcd'), copy);
  symlinkSync(join(BIN, 'quorate.cjs'), join(directory.path, 'quorate'));
  const env = { PATH: `${directory.path}:${process.env['PATH']}` };
  assert.match(execFileSync(copy, ['--version'], { encoding: 'utf8', env }), /Quorate Version: /);
});

test('an abstract socket is notified, and a missing one is an error', async () => {
  const socket = `@quorate-test-${process.pid}`;
  await assert.rejects(notifySystemd(socket, 'READY=1'), /cannot send to NOTIFY_SOCKET/);
  await using systemd = await listen(socket);
  await notifySystemd(socket, 'READY=1');
  assert.equal(await systemd.next(), `${process.pid} READY=1`);
});
