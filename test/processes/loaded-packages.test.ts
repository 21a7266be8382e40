/** The Kubernetes client takes tens of MiB, which a member must not spend. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SOURCE_CLI } from '../../tools/test-runner/programs-under-test.ts';
import { Program } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const LOADED = 99;
const hook = `process.getBuiltinModule('node:module').registerHooks({
  load: (url, context, next) => url.includes('/@kubernetes/client-node/') ? process.exit(${LOADED}) : next(url, context),
});`;
/** Makes a process, and its child processes, exit when they load the library. */
const env = { NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(hook)}` };

/** A bundle contains the library, so the hook can only observe the sources. */
const start = (...args: string[]) => new Program(SOURCE_CLI, args, { env });

test('the operator loads @kubernetes/client-node', async () => {
  await using directory = await temporaryDirectory();
  assert.equal((await start('operator', `--kubeconfig=${directory.path}/absent`).ended).code, LOADED);
});

test('a member starts and serves a write without loading @kubernetes/client-node', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  await using cluster = start('up', '--members=1', `--port=${port}`, `--data-dir=${directory.path}/data`);
  await cluster.printed('The cluster is ready');
  const put = await start('put', 'key', 'value', `--endpoints=http://127.0.0.1:${port}`).ended;
  assert.equal(put.code, 0, put.stderr);
});
