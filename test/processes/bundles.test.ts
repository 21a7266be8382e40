/** Tests the behavior that bundling can break. Most other tests run the sources. */
import assert from 'node:assert/strict';
import { isAscii } from 'node:buffer';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { GrpcClient } from '../../node/etcd/testing/grpc-client.ts';
import { installProgram } from '../../tools/package/install-program.ts';
import { Program } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { quorateCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-bundles-'));
const inDirectory = (name: string): string => path.join(directory, name);
let main: string;
let member: Program;
let url: string;

const run = (...args: string[]) => new Program(main, args, { env: { QUORATE_ENDPOINTS: url } }).ended;

async function quorate(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...args);
  assert.equal(code, 0, stderr);
  return stdout.trim();
}

before(async () => {
  main = installProgram(directory);
  const port = await freePorts(2);
  url = `http://127.0.0.1:${port}`;
  const config = inDirectory('member.yaml');
  writeFileSync(config, `name: m\nlisten-client: 127.0.0.1:${port}\nlisten-peer: 127.0.0.1:${port + 1}\n`);
  const settings = [`--config=${config}`, `--data-dir=${inDirectory('data')}`, `--initial-cluster=m=${url}`];
  member = new Program(main, ['node', ...settings]);
  await until('the client port', () => fetch(`${url}/livez`).catch(() => null));
  await quorate('put', 'greeting', 'hello', '--timeout=60s');
});

after(async () => {
  await member?.[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

test('a member loads gRPC reflection on demand, even after an upgrade has removed its bundle', async (t) => {
  renameSync(inDirectory('dist/cli'), inDirectory('removed'));
  t.after(() => renameSync(inDirectory('removed'), inDirectory('dist/cli')));
  const client = await GrpcClient.connect(t, url);
  const stream = client.open('/grpc.reflection.v1.ServerReflection/ServerReflectionInfo', [
    'grpc.reflection.v1.ServerReflectionRequest',
    'grpc.reflection.v1.ServerReflectionResponse',
  ]);
  stream.send({ file_containing_symbol: 'etcdserverpb.KV' });
  assert.ok((await stream.next())['file_descriptor_response']);
  stream.end();
});

test('a member finds its web UI and the worker thread that hashes passwords', async () => {
  assert.match(await (await fetch(`${url}/ui`)).text(), /<title>Quorate/);
  const body = JSON.stringify({ name: 'app', password: 'secret' });
  const response = await fetch(`${url}/v3/auth/user/add`, { method: 'POST', body });
  assert.equal(response.status, 200, await response.text());
});

test('a command in a separate bundle runs, and reports errors without a stack trace', async () => {
  await quorate('snapshot', 'save', inDirectory('snapshot'));
  for (const args of [
    ['up', '--port=none'],
    ['node', '--election-timeout=none'],
    ['etcd', '--none'],
  ]) {
    const { code, stderr } = await run(...args);
    assert.notEqual(code, 0);
    assert.match(stderr, /none/);
    assert.doesNotMatch(stderr, /^ +at /m);
  }
});

// In a checkout, Node's type stripper detaches a buffer anyway.
test('a member detaches a buffer before it serves, so that V8 does not discard code for that under load', async (t) => {
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => cluster.remove());
  await cluster.bootstrap(1, (spec) =>
    quorateCommand(spec, { program: main, nodeFlags: ['--trace-protector-invalidation'] }),
  );
  const readOutput = (): string => readFileSync(path.join(cluster.directory, 'm1.log'), 'utf8');
  await until('the member to serve', () => readOutput().includes('"event":"serving"'));
  assert.match(readOutput(), /ArrayBufferDetaching.*"event":"serving"/s);
});

test("a member's bundle has one byte per character, and omits the packages that a member rarely uses", () => {
  const bundle = readFileSync(inDirectory('dist/cli/commands/node.js'));
  assert.ok(isAscii(bundle));
  assert.ok(bundle.includes('// node_modules/express/'));
  for (const name of ['iconv-lite', 'undici', 'yaml']) assert.ok(!bundle.includes(`// node_modules/${name}/`), name);
});

/** Prints whether V8 rejected each cache, and the flags that the program sets while it runs. */
const TRACE_V8 = `
  const [vm, v8] = [require('node:vm'), require('node:v8')];
  vm.Script = class extends vm.Script {
    constructor(...args) {
      super(...args);
      console.log('rejected:', String(this.cachedDataRejected));
    }
  };
  v8.setFlagsFromString = console.log;`;

test('the servers load from their code caches at any memory limit, and a member then sets its collector flags', () => {
  const tracer = inDirectory('trace.cjs');
  writeFileSync(tracer, TRACE_V8);
  const trace = (limit: string, ...args: string[]): string => {
    const env = { ...process.env, QUORATE_MEMORY_LIMIT: limit };
    return spawnSync(process.execPath, ['--require', tracer, main, ...args], { env, encoding: 'utf8' }).stdout;
  };
  const withFlags = /^rejected: false\n--heap-growing-percent.*--retain-maps/s;
  // A data directory below a file stops the member once it has loaded.
  const node = ['node', '--name=m1', `--data-dir=${tracer}/data`];
  assert.match(trace('1GiB', ...node), withFlags);
  assert.match(trace('512MiB', 'etcd', `--data-dir=${tracer}/data`, `--log-outputs=${tracer}/log`), withFlags);
  assert.equal(trace('256MiB', ...node), 'rejected: false\n');
  assert.match(trace('512MiB', 'operator', '--help'), /^rejected: false\n/);
});
