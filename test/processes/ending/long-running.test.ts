/**
 * Takes the servers that they ask away from the commands that run for long. They go on trying and say so; told to end they do,
 * though a server that hangs owes them an answer.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { type Program, start } from '../../cli/testing/program.ts';
import { temporaryDirectory } from '../../cli/testing/temporary-directory.ts';
import { freePorts } from '../../harness/free-ports.ts';
import { until } from '../../harness/until.ts';
import { kubeconfigOf } from '../../kubectl/one-member.ts';
import { LostServer } from './lost-server.ts';

/** Resolves with what the program says after it was told to end. */
async function end(program: Program): Promise<string> {
  const told = program.stderr.length;
  program.child.kill('SIGTERM');
  const { code, stderr } = await program.ended;
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /^ {4}at /m);
  return stderr.slice(told);
}

/**
 * Runs a program whose server is closed, then hangs, until it has met both.
 *
 * @param own a port of the program: nothing is ever passed on to it
 * @param trouble how it tells that its server is away
 * @param args the command line for a server at this port
 * @returns what it says after it was told to end
 */
async function lastWords(own: number, trouble: RegExp, args: (port: number) => readonly string[]): Promise<string> {
  const closed = await LostServer.start(own, { how: 'closed', after: 0, isInAnswer: false });
  await using program = start(args(closed.port));
  await until('word of a lost server', async () => (closed.isLost && trouble.test(program.stderr) ? true : null));
  const hanging = await LostServer.start(own, { how: 'hanging', after: 0, isInAnswer: false }, closed.port);
  try {
    await until('another request', async () => (hanging.isLost ? true : null));
    return await end(program);
  } finally {
    await hanging.close();
  }
}

describe('those that run for long go on without their server, and end when told', { concurrency: true }, () => {
  test('quorate node', async () => {
    await using directory = await temporaryDirectory();
    const own = await freePorts(2);
    await lastWords(own, /"forming_waits"/, (port) => [
      ...['node', `--data-dir=${directory.path}/data`, `--listen-client=127.0.0.1:${own}`],
      ...[`--listen-peer=127.0.0.1:${own + 1}`, '--bootstrap-expect=2'],
      `--join=http://127.0.0.1:${own},http://127.0.0.1:${port}`,
    ]);
  });

  test('quorate operator', async () => {
    await using directory = await temporaryDirectory();
    const own = await freePorts(1);
    const trouble = /"api_server_not_answering"/;
    const said = await lastWords(own, trouble, (port) => {
      const kubeconfig = `${directory.path}/kubeconfig`;
      writeFileSync(kubeconfig, kubeconfigOf(`http://127.0.0.1:${port}`));
      return ['operator', `--kubeconfig=${kubeconfig}`, '--image=quorate:1', `--listen=127.0.0.1:${own}`];
    });
    assert.doesNotMatch(said, trouble, 'it has waited for an answer');
  });

  test('quorate up', async () => {
    await using directory = await temporaryDirectory();
    const own = await freePorts(2);
    await using program = start(['up', '--members=1', `--port=${own}`, `--data-dir=${directory.path}/data`]);
    await program.printed('The cluster is ready');
    const { pid } = program.child;
    process.kill(Number(await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')), 'SIGKILL');
    await program.printed('m1 was killed by SIGKILL; restarting it');
    await end(program);
  });
});
