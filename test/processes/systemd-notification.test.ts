// @test {"needs": ["python"]}

/** What `quorate node` reports to systemd and its journal. The tests under test/machines run the real systemd. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { VERSION } from '../../platform/process/version.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { listen } from '../etcd/notify-socket.ts';
import { endProcess } from '../harness/end-process.ts';
import { type CommandLine, quorateCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';

const NO_LEADER = /STATUS=Waiting for a leader/;

/** Runs a command whose output is a file that JOURNAL_STREAM names. */
function startUnit([program, ...args]: CommandLine, logFile: string, env: NodeJS.ProcessEnv = {}) {
  const journal = openSync(logFile, 'w');
  const { dev, ino } = fstatSync(journal, { bigint: true });
  const child = spawn(program, args, {
    env: { ...process.env, JOURNAL_STREAM: `${dev}:${ino}`, ...env },
    stdio: ['ignore', journal, journal],
  });
  closeSync(journal);
  return {
    closed: once(child, 'close'),
    readJournal: () => readFileSync(logFile, 'utf8'),
    [Symbol.asyncDispose]: () => endProcess(child),
  };
}

/** Returns the notifications up to the first that matches. */
async function readUntil(systemd: { next(): Promise<unknown> }, pattern: RegExp): Promise<string> {
  let received = '';
  while (!pattern.test(received)) received += `${await systemd.next()}\n`;
  return received;
}

test('a member reports what it waits for, and is ready only with a leader', async (t) => {
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => cluster.remove());
  const initialMembers = [await cluster.allocate(), await cluster.allocate()] as const;
  const [first, second] = initialMembers;
  const start = (socket: string) =>
    startUnit(quorateCommand(first, { initialMembers }), join(cluster.directory, 'journal'), { NOTIFY_SOCKET: socket });
  const [socket, lateSocket] = [join(cluster.directory, 'notify'), join(cluster.directory, 'late')];
  {
    await using systemd = await listen(socket);
    await using unit = start(socket);
    assert.doesNotMatch(await readUntil(systemd, /STATUS=Not ready: .*waiting to bootstrap/), /READY=1/);
    const peer = cluster.start(second, quorateCommand(second, { initialMembers }));
    await readUntil(systemd, /READY=1\nSTATUS=Ready/);
    await until('the version in the log', () => unit.readJournal().includes(`"version":"${VERSION.quorate}"`));
    await endProcess(peer.process, 'SIGKILL');
    await readUntil(systemd, NO_LEADER);
  }
  // The first notifications fail, because the socket does not exist yet.
  await using unit = start(lateSocket);
  await until('a failed notification', () => /^<3>\{.*systemd_not_notified/m.test(unit.readJournal()));
  await using systemd = await listen(lateSocket);
  assert.doesNotMatch(await readUntil(systemd, NO_LEADER), /READY=1/);
  cluster.restart(cluster.members[0]!);
  await readUntil(systemd, /READY=1/);
  assert.equal(unit.readJournal().match(/systemd_not_notified/g)?.length, 1);
});

test('warnings and fatal errors have a priority, but only in the stream that JOURNAL_STREAM names', async (t) => {
  const cluster = new ProcessCluster(await makeClusterDirectory());
  t.after(() => cluster.remove());
  const member = await cluster.allocate();
  const journalOf = async (flags: string[], env: NodeJS.ProcessEnv = {}): Promise<string> => {
    await using unit = startUnit(quorateCommand(member, { flags }), join(cluster.directory, 'journal'), env);
    await unit.closed;
    return unit.readJournal();
  };
  assert.match(await journalOf(['--log-levle=debug']), /^<3>quorate: unknown option/);
  assert.match(await journalOf(['--log-level=loud', '--stop-timeout=soon']), /^<3>quorate: .*\n<3>.*\n$/);
  // The member warns of the variable, and then fails.
  const unusable = ['--data-dir=/dev/null/data'];
  const warning = { ETCD_NAME: 'm1' };
  assert.match(await journalOf(unusable, warning), /^<4>\{"level":"warn".*\n<3>quorate: /);
  assert.match(await journalOf(unusable, { ...warning, JOURNAL_STREAM: '8:1' }), /^\{"level":"warn".*\nquorate: /);
});

test("the archiver's outage is a warning", async (t) => {
  const cluster = new ProcessCluster(await makeClusterDirectory());
  t.after(() => cluster.remove());
  const { url } = await cluster.allocate();
  const flags = [`--to=${join(cluster.directory, 'backups')}`, `--endpoints=${url}`, '--timeout=100ms'];
  await using unit = startUnit(
    [process.execPath, CLI, 'backup', 'follow', ...flags],
    join(cluster.directory, 'journal'),
  );
  await until('the outage in the journal', () => unit.readJournal().includes('retrying'));
  assert.match(unit.readJournal(), /^<4>log archiving has been failing/m);
});
