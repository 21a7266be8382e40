/**
 * Tests long-running commands without their server. They keep retrying and report it. They exit on request, even with a
 * request pending on a hanging server.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { type Program, start } from '../../cli/testing/program.ts';
import { freePorts } from '../../harness/free-ports.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { kubeconfigOf } from '../../kubectl/one-member.ts';
import { LostServer } from './lost-server.ts';

/** Stops the program and resolves with its output after the stop request. */
async function end(program: Program): Promise<string> {
  const notified = program.stderr.length;
  program.child.kill('SIGTERM');
  const { code, stderr } = await program.ended;
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /^ {4}at /m);
  return stderr.slice(notified);
}

/**
 * Runs a program against a server that is first closed and then hangs, until the program has seen both.
 *
 * @param own one of the program's ports; nothing is forwarded to it
 * @param trouble the message that reports the unavailable server
 * @param args the command line for a server on the given port
 * @returns the program's output after the stop request
 */
async function lastWords(own: number, problem: RegExp, args: (port: number) => readonly string[]): Promise<string> {
  const closed = await LostServer.start(own, { how: 'closed', after: 0, isMidResponse: false });
  await using program = start(args(closed.port));
  await until('word of a lost server', async () => (closed.isLost && problem.test(program.stderr) ? true : null));
  const hanging = await LostServer.start(own, { how: 'hanging', after: 0, isMidResponse: false }, closed.port);
  try {
    await until('another request', async () => (hanging.isLost ? true : null));
    return await end(program);
  } finally {
    await hanging.close();
  }
}

describe('long-running commands keep running without their server, and exit on request', { concurrency: true }, () => {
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
    const problem = /"api_server_not_answering"/;
    const reported = await lastWords(own, problem, (port) => {
      const kubeconfig = `${directory.path}/kubeconfig`;
      writeFileSync(kubeconfig, kubeconfigOf(`http://127.0.0.1:${port}`));
      return ['operator', `--kubeconfig=${kubeconfig}`, '--image=quorate:1', `--listen=127.0.0.1:${own}`];
    });
    assert.doesNotMatch(reported, problem, 'it has waited for an answer');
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
