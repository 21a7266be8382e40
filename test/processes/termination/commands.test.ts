// @test {"releaseOnly": true}

/**
 * Runs every command of both programs with a failing server, disk or key file, and checks that it exits with the
 * correct code and a message. The commands are discovered from the programs, so none can be missed.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { run } from '../../cli/testing/program.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { kubeconfigOf, type OneMember, startOneMember } from '../../kubectl/one-member.ts';
import { type KnownCommand, knownCommands, type Place } from './command-lines.ts';
import { describeLoss, type Loss, LostServer } from './lost-server.ts';
import type { CommandLine, Report } from './run-commands.ts';

const RUNNER = fileURLToPath(new URL('./run-commands.ts', import.meta.url));
/** Much longer than any command's timeout, and much shorter than a leaked socket keeps a process alive. */
const BOUND_MS = 30_000;

/** These commands re-execute their process, so each runs in a separate process. */
const OWN_PROCESS = new Set(['quorate up', 'quorate node', 'quorate etcd', 'quorate operator']);
/** These commands keep running without the server until Ctrl-C, as their help says. */
const LONG_RUNNING = new Set([
  'quorate watch',
  'quorate lease keep-alive',
  'quorate follow',
  'quorate backup follow',
  'kubectl quorate logs',
]);
/** The subset that prints its progress or errors. */
const REPORTS_PROGRESS = new Set(['quorate follow', 'quorate backup follow', 'kubectl quorate logs']);
/** Commands that wait too long for a test, and the faults for which they do. */
const waitsTooLong: Readonly<Record<string, (loss: Loss) => boolean>> = {
  // Five attempts of 30 seconds.
  'quorate snapshot fetch': ({ how }) => how === 'hanging',
  // Once it has the backup, it waits 15 minutes for a quorum to verify it against.
  'quorate backup run': ({ after }) => after > 0,
};
/** The exit code after Ctrl-C. */
const INTERRUPTED = 130;
/** Succeeds without a server, because it prints its own version. */
const NEEDS_NO_SERVER = new Set(['quorate version']);

/** Each fault is injected before the first response, and before the second. */
const losses: readonly Omit<Loss, 'after'>[] = [
  { how: 'closed', isMidResponse: false },
  { how: 'hanging', isMidResponse: false },
  { how: 'reset', isMidResponse: true },
  { how: 'hanging', isMidResponse: true },
];
const noLoss: Loss = { how: 'closed', after: Number.POSITIVE_INFINITY, isMidResponse: false };

let directory: string;
let cluster: LocalCluster;
let kubernetes: OneMember;
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-ending-'));
  [cluster, kubernetes] = await Promise.all([LocalCluster.form(1), startOneMember()]);
  await writeFile(`${directory}/transaction`, '{"if": [], "then": [{"put": {"key": "1", "value": "2"}}]}');
  await writeFile(`${directory}/keys`, '{"key": "2", "value": "2"}');
  await writeFile(`${directory}/token`, 'token');
  const client = cluster.client();
  await client.put('1', 'value');
  await client.grantLease(600, { id: '1' });
  const { chunks } = await client.snapshot();
  await writeFile(`${directory}/snapshot`, chunks);
});
after(async () => {
  await Promise.all([cluster?.remove(), kubernetes?.[Symbol.asyncDispose]()]);
  await rm(directory, { recursive: true, force: true });
});

const commands = (await knownCommands()).filter(({ name }) => !OWN_PROCESS.has(name));

describe('every command exits', { concurrency: 3 }, () => {
  for (const loss of losses) {
    test(describeLoss(loss), async () => {
      const tries = [0, 1].map((after) => {
        const met = { ...loss, after };
        return prepare(({ name, asksServer }) => asksServer && waitsTooLong[name]?.(met) !== true, met);
      });
      assert.deepEqual(await faultsOf((await Promise.all(tries)).flat()), []);
    });
  }

  test('when no file can be written', async () => {
    // File writes fail as on a full disk, but pipes still work.
    assert.deepEqual(await faultsOf(await prepare(() => true, noLoss), 'ulimit -f 0'), []);
  });

  test('when its key file is missing', async () => {
    const tries = await prepare(({ asksServer }) => asksServer, noLoss, { tokenFile: '/none', kubeconfig: '/none' });
    assert.deepEqual(await faultsOf(tries), []);
  });

  test('when it is long-running and has an unusable key file or directory', async () => {
    const lines = [
      ['up', '--data-dir=/dev/null/data'],
      ['node', `--data-dir=${directory}/node`, '--client-tls-cert=/none', '--client-tls-key=/none'],
      ['etcd', '--config-file=/none'],
      ['operator', '--kubeconfig=/none'],
    ];
    assert.deepEqual(
      lines.map(([name]) => `quorate ${name}`),
      [...OWN_PROCESS],
    );
    const ended = await Promise.all(lines.map((args) => run(args)));
    for (const { code, stderr } of ended) {
      assert.notEqual(code, 0);
      assert.match(stderr, /^quorate: .*(?:\/none|\/dev\/null).*\n$/);
    }
  });
});

type Try = { readonly name: string; readonly line: CommandLine; readonly server: LostServer };

let places = 0;

/** Gives each command its own server and directory. */
function prepare(
  isWanted: (command: KnownCommand) => boolean,
  loss: Loss,
  given: Partial<Place> = {},
): Promise<readonly Try[]> {
  const wanted = commands.filter(isWanted);
  return Promise.all(
    wanted.map(async ({ name, lineAt }) => {
      const isPlugin = name.startsWith('kubectl');
      const target = isPlugin ? Number(new URL(kubernetes.api.url).port) : cluster.members[0]!.port;
      const server = await LostServer.start(target, loss);
      const own = join(directory, String(places++));
      await mkdir(own);
      await writeFile(`${own}/kubeconfig`, kubeconfigOf(`http://127.0.0.1:${server.port}`));
      const place = {
        port: server.port,
        directory: own,
        snapshot: `${directory}/snapshot`,
        transaction: `${directory}/transaction`,
        keys: `${directory}/keys`,
        tokenFile: `${directory}/token`,
        kubeconfig: `${own}/kubeconfig`,
        ...given,
      };
      return { name, line: lineAt(place), server };
    }),
  );
}

/**
 * Runs the commands in one process. If a command hangs, the remaining ones run in a new process.
 *
 * @param setup a Bash command to run before the process starts
 * @returns the failures
 */
async function faultsOf(tries: readonly Try[], setup = ':'): Promise<readonly string[]> {
  const faults: string[] = [];
  for (let done = 0; done < tries.length;) {
    const lines = JSON.stringify(tries.slice(done).map(({ line }) => line));
    const command = ['-c', `${setup}; exec "$@"`, 'bash', process.execPath, RUNNER, lines];
    const runner = spawn('bash', command, { stdio: ['ignore', 'pipe', 'inherit'] });
    let holders: readonly string[] | null = null;
    let timer: NodeJS.Timeout | undefined;
    let hasReported = false;
    // Repeat the signal, because a command handles it only once it is waiting.
    const interrupting = setInterval(() => {
      const current = tries[done];
      if (current === undefined || !LONG_RUNNING.has(current.name)) return;
      const { isReached, isLost } = current.server;
      if (REPORTS_PROGRESS.has(current.name) ? hasReported || isLost : isReached) runner.kill('SIGINT');
    }, 50);
    for await (const text of createInterface({ input: runner.stdout })) {
      const report = JSON.parse(text) as Report;
      hasReported = report.kind === 'Printed' || (hasReported && report.kind !== 'Ended');
      clearTimeout(timer);
      timer = setTimeout(() => runner.kill('SIGKILL'), BOUND_MS);
      holders = report.kind === 'Done' ? report.holders : null;
      if (report.kind !== 'Ended') continue;
      const { name, server } = tries[done++]!;
      const fault = faultIn(name, server.isLost, report.exitCode, report.reported);
      if (fault !== null) faults.push(fault);
    }
    clearTimeout(timer);
    clearInterval(interrupting);
    const [exitCode] =
      runner.exitCode === null && runner.signalCode === null ? await once(runner, 'exit') : [runner.exitCode];
    const current = tries[done];
    // A command that is writing a file at Ctrl-C removes the partial file and exits the process.
    if (exitCode === INTERRUPTED && current !== undefined && LONG_RUNNING.has(current.name)) done++;
    else if (done < tries.length) {
      const why = holders === null ? 'is not done' : `is done, but held by ${holders.join(', ')}`;
      faults.push(`${tries[done++]!.name} does not end: it ${why}`);
    }
  }
  await Promise.all(tries.map(({ server }) => server.close()));
  return faults;
}

function faultIn(name: string, isLost: boolean, exitCode: number, reported: string): string | null {
  if (/^ {4}at /m.test(reported)) return `${name} shows a stack: ${reported}`;
  if (exitCode !== 0 && reported === '' && !LONG_RUNNING.has(name))
    return `${name} does not say why it ends with ${exitCode}`;
  if (!isLost || NEEDS_NO_SERVER.has(name) || LONG_RUNNING.has(name)) return null;
  return exitCode === 1 ? null : `${name} ends with ${exitCode} in place of 1: ${reported}`;
}
