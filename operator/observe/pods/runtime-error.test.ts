/** Uses the output of the real Node.js, so that a release that rewords an error fails here. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { problemOf } from '../../view/pod-diagnosis.ts';
import type { PodView } from '../types.ts';
import { podView } from './pod-view.ts';
import { findRuntimeError } from './runtime-error.ts';

const cwd = mkdtempSync(join(tmpdir(), 'quorate-runtime-error-'));
after(() => rmSync(cwd, { recursive: true }));
const files = {
  'app/crash.cjs': 'throw new Error("EIO: i/o error")',
  'quorate/crash.mjs': 'throw new Error("EIO: i/o error")',
  'app/late-crash.cjs': 'require("node:fs").createReadStream("missing")',
  'exit.cjs': 'process.exit(1)',
  'import.mjs': 'import "./missing.mjs"',
  'agent.cjs': 'throw new TypeError("no license")',
  'agent.mjs': 'await 0; throw new TypeError("no license")',
  'nested-agent.cjs': '(function start(depth) { if (depth === 15) throw new Error("no key"); start(depth + 1); })(0)',
  'noisy-agent.cjs': 'console.trace("no collector")',
  'openssl.cnf': '[broken',
};
for (const directory of ['app', 'quorate']) mkdirSync(join(cwd, directory));
for (const [name, content] of Object.entries(files)) writeFileSync(join(cwd, name), content);

function crashWith(env: NodeJS.ProcessEnv, program = 'app/crash.cjs'): PodView {
  const { stderr } = spawnSync(process.execPath, [program], { cwd, env: { ...process.env, ...env }, encoding: 'utf8' });
  const state = { waiting: { reason: 'CrashLoopBackOff' } };
  const containerStatuses = [{ name: 'member', state, lastState: { terminated: { message: stderr } } }];
  return podView({ metadata: { name: 'db-2' }, status: { containerStatuses } } as never, 'NotKnown');
}

for (const [env, quote] of [
  [{ NODE_OPTIONS: '--require=./missing.js' }, /Cannot find module '.\/missing.js'/],
  [{ NODE_OPTIONS: '--require=./agent.cjs' }, /TypeError: no license/],
  [{ NODE_OPTIONS: '--require=./nested-agent.cjs' }, /Error: no key/],
  [{ NODE_OPTIONS: '--import=missing-agent' }, /Cannot find package 'missing-agent'/],
  [{ NODE_OPTIONS: '--import=./agent.mjs' }, /TypeError: no license/],
  [{ NODE_OPTIONS: '--unknown' }, /--unknown is not allowed/],
  [{ NODE_OPTIONS: '--require' }, /requires an argument/],
  [{ NODE_OPTIONS: '--max-old-space-size=4G' }, /bad option: --max-old-space-size=4G/],
  [{ NODE_OPTIONS: '--use-openssl-ca --use-bundled-ca' }, /not both/],
  [{ OPENSSL_CONF: 'openssl.cnf' }, /OpenSSL configuration error: error:.*square bracket/],
] as const) {
  test(`with ${JSON.stringify(env)}, the plan quotes Node.js, and says to delete the pod`, () => {
    const problem = problemOf(crashWith(env))!;
    assert.match(problem, /^Node.js cannot start in pod db-2 .*then delete the pod$/);
    assert.match(problem, quote);
  });
}

// The output depends on the build of Node.js, and an abort would dump core.
test('--enable-fips without a working provider is a startup error', () => {
  const abort =
    '  #  node[7]: at ../src/node.cc:1325\n  #  Assertion failed: ncrypto::CSPRNG(nullptr, 0)\n\n 1: 0x55ab';
  assert.match(findRuntimeError(abort)!, /^OpenSSL has no random number generator\D*$/);
  assert.equal(
    findRuntimeError('node: OpenSSL error when trying to enable FIPS:\n40EC6CFC:error:missing config data\n'),
    'OpenSSL error when trying to enable FIPS: error:missing config data',
  );
  assert.equal(findRuntimeError("node: db/version_set.cc:12: void Apply(): Assertion `level > 0' failed.\n"), null);
});

test("the program's own crashes are no startup errors, even beside an agent that logs a stack trace", () => {
  for (const pod of [
    crashWith({}),
    crashWith({}, 'quorate/crash.mjs'),
    crashWith({}, 'app/late-crash.cjs'),
    crashWith({}, 'import.mjs'),
    crashWith({ NODE_OPTIONS: '--require=./noisy-agent.cjs' }, 'exit.cjs'),
    crashWith({ NODE_OPTIONS: '--require=./noisy-agent.cjs' }),
  ])
    assert.equal(pod.runtimeFailedMs, undefined, pod.exitMessage);
});
