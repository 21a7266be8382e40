/** No command takes an empty or mistyped argument for all keys, for a local path, or for the default cluster. */
import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Command } from 'commander';
import { parseDestination } from '../../cli/arguments/destination.ts';
import { quorateProgram } from '../../cli/program.ts';
import { createClient } from '../../client/client.ts';
import { pluginProgram } from '../../kubectl/program.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { run } from './testing/program.ts';

const URL_LIKE = ['s3:/bucket', 's3:bucket', 'S3//bucket', 'azure;//c', 'gs:/bucket', '://bucket', ' s3://bucket'];

/** The arguments that each placeholder must refuse. */
const MISTAKES: Readonly<Record<string, readonly (readonly string[])[]>> = {
  EMPTY: [['']],
  KEYS_TO_READ: [[], [''], ['', '--prefix']],
  KEYS_TO_CHANGE: [[], [''], ['', '--prefix'], ['--prefix'], ['', '--all'], ['a', '--all']],
  DESTINATION: ['', ' ', '"s3://bucket"', 's3:/key:secret@bucket', ...URL_LIKE].map((text) => [text]),
  OUTPUT: ['', 's3://bucket/file', ...URL_LIKE].map((text) => [text]),
};

/** Each line has one placeholder. */
const COMMANDS = [
  'put EMPTY new',
  'put a new --if-revision EMPTY',
  'put a new --lease EMPTY',
  'increment EMPTY',
  'get KEYS_TO_READ',
  'get a --revision EMPTY',
  'watch KEYS_TO_READ',
  'blame KEYS_TO_READ',
  'ls EMPTY',
  'export EMPTY',
  'del KEYS_TO_CHANGE',
  'del a --if-revision EMPTY',
  'rewind KEYS_TO_CHANGE --to 1 --yes',
  'rewind a --to EMPTY --yes',
  'rewind a --to 1 --exclude EMPTY --yes',
  'rewind a --to 1 --from DESTINATION --yes',
  'revert 2 KEYS_TO_CHANGE --yes',
  'revert EMPTY a --yes',
  'revert 2 a --exclude EMPTY --yes',
  'import settings.yaml --to-prefix EMPTY',
  'import settings.yaml --to-prefix b/ --from-prefix EMPTY',
  'import settings.yaml --exclude EMPTY',
  'limit set EMPTY --keys 1',
  'limit remove EMPTY',
  'role grant-permission app read KEYS_TO_CHANGE',
  'role grant-permission app read EMPTY --from-key',
  'role grant-permission app read a EMPTY',
  'role revoke-permission app EMPTY',
  'backup run --to DESTINATION',
  'backup follow --to DESTINATION',
  'backup list --from DESTINATION',
  'backup verify --from DESTINATION',
  'backup prune --keep 1 --from DESTINATION',
  'backup blame a --from DESTINATION',
  'backup blame KEYS_TO_READ --from backups',
  'backup restore --out file --from DESTINATION',
  'backup restore --out OUTPUT --from backups',
  'snapshot save OUTPUT',
  'snapshot fetch file:settings.yaml OUTPUT',
  'snapshot salvage OUTPUT --data-dir data',
  'snapshot restore settings.yaml --data-dir EMPTY',
  'profile --file OUTPUT',
  'cert init OUTPUT m1=127.0.0.1',
  'kubectl snapshot save OUTPUT',
  'kubectl report --file OUTPUT',
];

async function start(t: TestContext) {
  const { url } = await startTestApi(t);
  const client = createClient({ endpoints: [url] });
  const { revision } = await client.put('a', '1');
  const directory = createTestDirectory(t);
  writeFileSync(join(directory, 'settings.yaml'), 'b: 1\n');
  return { url, client, revision, directory };
}

function withSubcommands(command: Command, path: readonly string[] = []): [path: string, command: Command][] {
  return [[path.join(' '), command], ...command.commands.flatMap((one) => withSubcommands(one, [...path, one.name()]))];
}

/** Runs a command line in this process, which is much faster than a process for each. */
async function parse([first, ...rest]: readonly string[]): Promise<void> {
  const program = first === 'kubectl' ? pluginProgram() : await quorateProgram((name) => name === first);
  for (const [, command] of withSubcommands(program)) command.configureOutput({ writeErr: () => {} });
  await program.parseAsync(first === 'kubectl' ? rest : [first!, ...rest], { from: 'user' });
}

test('every command refuses an empty or mistyped argument, and changes nothing', async (t) => {
  const { url, client, revision, directory } = await start(t);
  t.mock.property(process, 'env', { ...process.env, QUORATE_ENDPOINTS: url, KUBECONFIG: join(directory, 'none') });
  const original = process.cwd();
  process.chdir(directory);
  using _ = { [Symbol.dispose]: () => process.chdir(original) };
  for (const line of COMMANDS) {
    const words = line.split(' ');
    const at = words.findIndex((word) => word in MISTAKES);
    for (const mistake of MISTAKES[words[at]!]!) {
      const args = words.toSpliced(at, 1, ...mistake);
      await assert.rejects(
        parse(args),
        ({ code, exitCode, message }: Error & { code?: string; exitCode?: number }) =>
          (code === 'commander.invalidArgument' || exitCode === 2) && !message.includes('secret'),
        JSON.stringify(args),
      );
    }
  }
  assert.equal((await client.pages().next()).value?.revision, revision);
  assert.deepEqual(readdirSync(directory), ['settings.yaml']);
});

test('the table has every command that takes a key, a prefix or a destination', async () => {
  const commands = [
    ...withSubcommands(await quorateProgram(() => true)),
    ...withSubcommands(pluginProgram(), ['kubectl']),
  ];
  for (const [path, { registeredArguments, options }] of commands) {
    // The KEY of a member's settings is not one of the store.
    if (path === 'node') continue;
    const takesOne =
      registeredArguments.some((argument) => /^(?:KEY|PREFIX)$/.test(argument.name())) ||
      options.some(({ flags }) => /<(?:KEY|PREFIX|DESTINATION)>/.test(flags));
    assert.ok(!takesOne || COMMANDS.some((line) => line.startsWith(`${path} `)), path);
  }
});

test('the nearest correct commands still work', async (t) => {
  const { url, client, directory } = await start(t);
  const quorate = async (...args: string[]): Promise<string> => {
    const env = { QUORATE_ENDPOINTS: url, QUORATE_CONNECTION: '' };
    const { code, stdout, stderr } = await run(args, { cwd: directory, env });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  assert.equal(await quorate('get', '--prefix'), 'a\t1\n');
  assert.match(await quorate('blame', '--prefix'), / a +1$/m);
  await client.put('app/color', 'green');
  writeFileSync(join(directory, 'app.jsonl'), await quorate('export', 'app/'));
  await quorate('import', 'app.jsonl', '--to-prefix', '');
  assert.equal((await client.get('color'))?.value, 'green');
  for (const name of ['backups-2027-01-08T10:30', 's3/bucket', './s3:/bucket'])
    assert.equal(parseDestination(name), name);
});

test('an empty variable does not stand for the default cluster', async () => {
  for (const name of ['QUORATE_ENDPOINTS', 'QUORATE_CONNECTION']) {
    const { code, stderr } = await run(['get'], { env: { [name]: '' } });
    assert.equal(code, 2);
    assert.match(stderr, new RegExp(`^quorate: ${name} is empty`));
  }
});

test('version reports on the program even if the cluster is unclear', async () => {
  const { code, stdout } = await run(['version', '--cert=unused'], {
    env: { ETCDCTL_ENDPOINTS: '127.0.0.1:1' },
  });
  assert.equal(code, 0);
  assert.match(stdout, /^quorate \d.*\nmember {2}unknown: ETCDCTL_ENDPOINTS is set/);
});
