/** Compares the command line of `quorate etcd` with that of the real etcd. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { etcdFlags, spellings } from '../../node/config/etcd/flag-table.ts';
import { run } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

function etcd(args: readonly string[], env: Record<string, string> = {}): { code: number | null; output: string } {
  const options = { encoding: 'utf8', env: { ...process.env, ...env }, timeout: 60_000 } as const;
  const { status, stdout, stderr, error } = spawnSync('etcd', args, options);
  assert.ifError(error);
  return { code: status, output: stdout + stderr };
}

test('the table has every flag that etcd defines and lists in its help', () => {
  const listed = [...etcd(['--help']).output.matchAll(/^ +--([\w-]+)/gm)].map(([, name]) => name!);
  assert.ok(listed.length > 90);
  // etcd's help is written by hand, and lists some flags that do not exist.
  const isDefined = (name: string): boolean => !etcd(['--version', `--${name}`]).output.includes('not defined');
  assert.deepEqual(
    listed.filter((name) => !spellings.has(name) && isDefined(name)),
    [],
  );
});

test('a flag takes a value exactly if it does in etcd, and etcd accepts its default', () => {
  const defaults: string[] = [];
  for (const [spelling, name] of spellings) {
    const { output } = etcd(['--version', `--${spelling}`]);
    // The flag belongs to another version of etcd.
    if (output.includes('not defined')) continue;
    const { type, fallback } = etcdFlags[name];
    assert.equal(output.includes('needs an argument'), type.placeholder !== null, spelling);
    // This flag's default depends on authentication, and etcd rejects an empty list of origins.
    if (name !== 'cors') defaults.push(`--${spelling}=${fallback}`);
  }
  assert.ok(defaults.length > 120);
  // The last value counts, so this prints the version instead of starting a server.
  const { code, output } = etcd([...defaults, '--version']);
  assert.equal(code, 0, output);
});

test("bad input ends with etcd's exit code, names the setting, and writes nothing", async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  const [client, peer] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
  const valid = [
    ...['--name=a', `--initial-cluster=a=${peer}`, `--listen-peer-urls=${peer}`],
    ...[`--initial-advertise-peer-urls=${peer}`, `--listen-client-urls=${client}`, `--advertise-client-urls=${client}`],
  ];
  const file = join(directory.path, 'etcd.yml');
  writeFileSync(file, 'election-timeout: soon\n');
  const cases: readonly (readonly [setting: string, args: readonly string[], env?: Record<string, string>])[] = [
    ['no-such-flag', ['--no-such-flag']],
    ['--listen-peer-urls', ['--listen-peer-urls=127.0.0.1:2380']],
    ['--initial-cluster-state', ['--initial-cluster-state=old']],
    ['stray', ['stray']],
    ['--election-timeout', ['--election-timeout=400']],
    ['--initial-cluster', ['--name=b']],
    ['--cert-file', [`--listen-client-urls=https://127.0.0.1:${port}`]],
    ['ETCD_NAME', [], { ETCD_NAME: 'a' }],
    ['ETCD_MAX_TXN_OPS', [], { ETCD_MAX_TXN_OPS: 'many' }],
    ['election-timeout', [`--config-file=${file}`]],
  ];
  await using etcdData = await temporaryDirectory();
  for (const [setting, args, env = {}] of cases) {
    const expected = etcd([...valid, `--data-dir=${etcdData.path}`, ...args], env).code;
    const { code, stderr } = await run(['etcd', ...valid, `--data-dir=${directory.path}/data`, ...args], { env });
    assert.equal(code, expected, stderr);
    assert.ok(stderr.includes(setting), stderr);
    assert.equal(stderr.split('\n').length, 2, stderr);
    assert.deepEqual(readdirSync(directory.path), ['etcd.yml']);
  }
});
