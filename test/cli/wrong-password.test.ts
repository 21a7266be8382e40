// @test {"releaseOnly": true}

/** Every command that logs in reports a wrong password as an error message, without a stack trace. */
import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import type { Command } from 'commander';
import { quorateProgram } from '../../cli/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { UpCluster } from './testing/cluster.ts';

/** What a command needs besides a value for each required argument. */
const extraArguments: Readonly<Record<string, (directory: string) => string[]>> = {
  put: () => ['value'],
  get: () => ['key'],
  del: () => ['key'],
  watch: () => ['key'],
  blame: () => ['key'],
  revert: () => ['key'],
  rewind: () => ['key', '--to=1'],
  'limit set': () => ['--keys=1'],
  'role grant-permission': () => ['key'],
  'role revoke-permission': () => ['key'],
  'backup run': (directory) => [`--to=${directory}/backups`],
  'backup follow': (directory) => [`--to=${directory}/backups`],
};

/** These read only what needs no login. */
const ANONYMOUS = new Set(['status', 'health', 'version', 'auth status', 'recover']);

function leavesOf(command: Command, path: readonly string[] = []): { name: string; command: Command }[] {
  if (command.commands.length === 0) return [{ name: path.join(' '), command }];
  return command.commands.flatMap((child) => leavesOf(child, [...path, child.name()]));
}

// `quorate follow` logs in to two clusters and has its own tests.
const commands = leavesOf(await quorateProgram(() => true)).filter(
  ({ name, command }) => name !== 'follow' && command.options.some(({ long }) => long === '--user'),
);

let cluster: UpCluster;
let directory: Awaited<ReturnType<typeof temporaryDirectory>>;

before(async () => {
  [cluster, directory] = await Promise.all([UpCluster.start(1), temporaryDirectory()]);
  for (const args of [
    ['user', 'add', 'root:secret'],
    ['auth', 'enable'],
  ])
    assert.equal((await cluster.run(args)).code, 0);
});

after(async () => {
  await cluster[Symbol.asyncDispose]();
  await directory[Symbol.asyncDispose]();
});

function sampleOf(argument: string): string {
  const samples: Readonly<Record<string, string>> = {
    FILE: `${directory.path}/file`,
    URL: cluster.endpoints[0]!,
    'NAME[:PASSWORD]': 'name:password',
  };
  return samples[argument] ?? '1';
}

for (const { name, command } of commands) {
  test(`quorate ${name}`, async () => {
    if (name === 'import') await writeFile(sampleOf('FILE'), '{"key":"a","value":"b"}');
    else await rm(sampleOf('FILE'), { force: true });
    const required = command.registeredArguments
      .filter((one) => one.required)
      .map((one) => one.argChoices?.[0] ?? sampleOf(one.name()));
    const extra = extraArguments[name]?.(directory.path) ?? [];
    const { code, stderr } = await cluster.run([...name.split(' '), ...required, ...extra, '--user=root:wrong'], '{}');
    assert.doesNotMatch(stderr, /^\s+at /m);
    if (ANONYMOUS.has(name)) return;
    assert.match(stderr, /password/);
    assert.equal(code, 1, stderr);
  });
}
