/**
 * Takes server, disk or key away from every command of both programs, and looks whether its process would end, with the
 * right exit code and a sentence. The commands are those that the programs have, so none can be forgotten.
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
/** Far longer than any command is given for its calls, and far shorter than a forgotten socket holds a process. */
const BOUND_MS = 30_000;

/** These begin their process anew, so they are run as processes of their own. */
const OWN_PROCESS = new Set(['quorate up', 'quorate node', 'quorate operator']);
/** These go on without the server until Ctrl-C, as their help says. */
const STAYING = new Set([
  'quorate watch',
  'quorate lease keep-alive',
  'quorate follow',
  'quorate backup follow',
  'kubectl quorate logs',
]);
/** Of these, the ones that tell what they do, or why they cannot. */
const TELLING = new Set(['quorate follow', 'quorate backup follow', 'kubectl quorate logs']);
/** Commands that wait longer than a test can, and when. */
const isPatient: Readonly<Record<string, (loss: Loss) => boolean>> = {
  // Thirty seconds, five times.
  'quorate snapshot fetch': ({ how }) => how === 'hanging',
  // A quarter of an hour for a quorum to compare the backup with, which it has by then.
  'quorate backup run': ({ after }) => after > 0,
};
/** The exit code of a process that Ctrl-C has ended. */
const INTERRUPTED = 130;
/** Succeeds without a server: it has its own version to tell. */
const CONTENT = new Set(['quorate version']);

/** Each is met before the first answer, and before the second. */
const losses: readonly Omit<Loss, 'after'>[] = [
  { how: 'closed', isInAnswer: false },
  { how: 'hanging', isInAnswer: false },
  { how: 'reset', isInAnswer: true },
  { how: 'hanging', isInAnswer: true },
];
const noLoss: Loss = { how: 'closed', after: Number.POSITIVE_INFINITY, isInAnswer: false };

let directory: string;
let cluster: LocalCluster;
let kubernetes: OneMember;
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-ending-'));
  [cluster, kubernetes] = await Promise.all([LocalCluster.form(1), startOneMember()]);
  await writeFile(`${directory}/transaction`, '{"if": [], "then": [{"put": {"key": "1", "value": "2"}}]}');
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

describe('every command ends', { concurrency: 3 }, () => {
  for (const loss of losses) {
    test(describeLoss(loss), async () => {
      const tries = [0, 1].map((after) => {
        const met = { ...loss, after };
        return prepare(({ name, asksServer }) => asksServer && isPatient[name]?.(met) !== true, met);
      });
      assert.deepEqual(await faultsOf((await Promise.all(tries)).flat()), []);
    });
  }

  test('no file can be written', async () => {
    // Writing to a file fails as on a full disk; pipes go on.
    assert.deepEqual(await faultsOf(await prepare(() => true, noLoss), 'ulimit -f 0'), []);
  });

  test('its key is not there', async () => {
    const tries = await prepare(({ asksServer }) => asksServer, noLoss, { tokenFile: '/none', kubeconfig: '/none' });
    assert.deepEqual(await faultsOf(tries), []);
  });

  test('those that run for long, with a key or a folder that cannot be used', async () => {
    const lines = [
      ['up', '--data-dir=/dev/null/data'],
      ['node', `--data-dir=${directory}/node`, '--client-tls-cert=/none', '--client-tls-key=/none'],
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

/** A server and a folder of its own for each command. */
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
        tokenFile: `${directory}/token`,
        kubeconfig: `${own}/kubeconfig`,
        ...given,
      };
      return { name, line: lineAt(place), server };
    }),
  );
}

/**
 * Runs the commands in one process; where one holds that up, the others go on in the next.
 *
 * @param setup a command of bash for the process
 * @returns what went wrong
 */
async function faultsOf(tries: readonly Try[], setup = ':'): Promise<readonly string[]> {
  const faults: string[] = [];
  for (let done = 0; done < tries.length; ) {
    const lines = JSON.stringify(tries.slice(done).map(({ line }) => line));
    const command = ['-c', `${setup}; exec "$@"`, 'bash', process.execPath, RUNNER, lines];
    const runner = spawn('bash', command, { stdio: ['ignore', 'pipe', 'inherit'] });
    let holders: readonly string[] | null = null;
    let timer: NodeJS.Timeout | undefined;
    let hasTold = false;
    // A command hears the signal once it has come to its waiting.
    const interrupting = setInterval(() => {
      const current = tries[done];
      if (current === undefined || !STAYING.has(current.name)) return;
      const { isReached, isLost } = current.server;
      if (TELLING.has(current.name) ? hasTold || isLost : isReached) runner.kill('SIGINT');
    }, 50);
    for await (const text of createInterface({ input: runner.stdout })) {
      const report = JSON.parse(text) as Report;
      hasTold = report.kind === 'Told' || (hasTold && report.kind !== 'Ended');
      clearTimeout(timer);
      timer = setTimeout(() => runner.kill('SIGKILL'), BOUND_MS);
      holders = report.kind === 'Done' ? report.holders : null;
      if (report.kind !== 'Ended') continue;
      const { name, server } = tries[done++]!;
      const fault = faultIn(name, server.isLost, report.exitCode, report.said);
      if (fault !== null) faults.push(fault);
    }
    clearTimeout(timer);
    clearInterval(interrupting);
    const [exitCode] =
      runner.exitCode === null && runner.signalCode === null ? await once(runner, 'exit') : [runner.exitCode];
    const current = tries[done];
    // Whoever writes a file when Ctrl-C comes removes what there is of it, and ends the process.
    if (exitCode === INTERRUPTED && current !== undefined && STAYING.has(current.name)) done++;
    else if (done < tries.length) {
      const why = holders === null ? 'is not done' : `is done, but held by ${holders.join(', ')}`;
      faults.push(`${tries[done++]!.name} does not end: it ${why}`);
    }
  }
  await Promise.all(tries.map(({ server }) => server.close()));
  return faults;
}

function faultIn(name: string, isLost: boolean, exitCode: number, said: string): string | null {
  if (/^ {4}at /m.test(said)) return `${name} shows a stack: ${said}`;
  if (exitCode !== 0 && said === '' && !STAYING.has(name)) return `${name} does not say why it ends with ${exitCode}`;
  if (!isLost || CONTENT.has(name) || STAYING.has(name)) return null;
  return exitCode === 1 ? null : `${name} ends with ${exitCode} in place of 1: ${said}`;
}
