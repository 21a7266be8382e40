// @test {"releaseOnly": true}

/** Runs every command that calls a cluster against `quorate node` and against `quorate etcd`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command } from 'commander';
import { quorateProgram } from '../../cli/program.ts';
import { type Client, createClient } from '../../client/client.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { etcdCommand, quorateCommand } from '../harness/member-commands.ts';
import { type Launch, makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';
import { type Program, run, start } from './testing/program.ts';

const launches: Readonly<Record<string, Launch>> = {
  node: (member, initialMembers) => quorateCommand(member, { initialMembers }),
  etcd: (member, initialMembers) => [process.execPath, CLI, ...etcdCommand(member, initialMembers)],
};

type Context = {
  readonly kind: string;
  readonly cluster: ProcessCluster;
  readonly client: Client;
  /** Starts a single-member cluster of the same kind, and returns its URL. */
  readonly startCluster: () => Promise<string>;
  /** Starts the command under test. `$DIR` in the arguments is a scratch directory. */
  readonly begin: (args: string) => Program;
  /** Runs the command under test, which must succeed with this output. */
  readonly expect: (...example: Example) => Promise<void>;
};

type Example = readonly [args: string, output: RegExp, input?: string];

/** The steps run in this order on one cluster. */
const steps: Readonly<Record<string, Example | ((context: Context) => Promise<void>)>> = {
  put: ['a/1 green', /^revision 2\n$/],
  status: ['', /\nm1 .* Leader .* yes\n\nrevision 2\nversion \S+: m1\ncache holds the store: m1\n$/],
  health: ['', /^m1 lives/],
  version: ['', /member +\d/],
  'alarm list': ['', /no .*alarm/i],
  'alarm disarm': ['', /no .*alarm/i],
  get: ['a/1', /^green$/],
  ls: ['', /^a\/\n$/],
  watch: ['a/1 --start-revision=1 --count=1', /^2\tput\ta\/1\tgreen/],
  export: ['', /"green"/],
  import: ['-', /^1 created/, 'b: 1'],
  txn: ['', /^then, revision 4/, '{"then":[{"put":{"key":"a/1","value":"red"}}]}'],
  blame: ['a/1', /red/],
  rewind: ['a/1 --to=2 --yes', /revision 5/],
  revert: ['4 a/1', /nothing to change/],
  del: ['b', /^deleted 1/],
  increment: ['visits 5', /^5\n$/],
  compact: ['3', /3/],
  'lease grant': ['600 --id=77', /77/],
  'lease keep-alive': ['77 --once', /600/],
  'lease status': ['77', /left/],
  'lease list': ['', /77/],
  'lease revoke': ['77', /revoked/],
  top: ['--seconds=1', /m1/],
  profile: ['--seconds=1 --file=$DIR/m1.cpuprofile', /m1\.cpuprofile/],
  drill: ['--for=1s --writers=1 --report-file=$DIR/drill.json', /acknowledged/],
  'snapshot save': ['$DIR/snapshot', /^saved/],
  'backup run': ['--to=$DIR/backups', /verified/],
  'backup follow': async ({ begin, client, cluster }) => {
    await using archiver = begin('--to=$DIR/backups');
    await client.put('archived', 'yellow');
    await until('the write to be archived', async () => {
      assert.equal(archiver.child.exitCode, null, archiver.stderr);
      const { stdout } = await run(['backup', 'blame', 'archived', `--from=${cluster.directory}/backups`]);
      return stdout.includes('yellow');
    });
  },
  follow: async ({ expect, startCluster }) => {
    // A switchover retires its source, so the other steps' cluster cannot be the source.
    const [source, target] = await Promise.all([startCluster(), startCluster()]);
    await createClient({ endpoints: [source], timeoutMs: 60_000 }).put('a/1', 'green');
    await expect(`${source} --switchover --writers-stopped --endpoints=${target}`, /taken over/);
  },
  'limit set': ['a/ --keys=50', /a\//],
  'limit list': ['', /a\/.*50/],
  'limit remove': ['a/', /a\//],
  'role add': ['app', /added role/],
  'role grant-permission': ['app read a/1', /app/],
  'role get': ['app', /a\/1/],
  'role list': ['', /app/],
  'role revoke-permission': ['app a/1', /app/],
  'user add': ['root:old', /added user/],
  'user passwd': ['root:new', /root/],
  'user grant-role': ['root app', /app/],
  'user get': ['root', /app/],
  'user list': ['', /root/],
  'user revoke-role': ['root app', /app/],
  'auth enable': async ({ kind, expect, cluster }) => {
    await expect('', /enabled| on/);
    const endpoints = `--endpoints=${cluster.urls[0]}`;
    for (const args of [['health'], ['status', '--user=root:new']]) {
      const { code, stdout, stderr } = await run([...args, endpoints, '--timeout=60s']);
      assert.equal(code, 0, stdout + stderr);
    }
    assert.match((await run(['status', endpoints])).stdout, kind === 'etcd' ? /check --user/ : / yes\n$/);
  },
  'auth status': ['', /enabled| on/],
  'auth disable': ['--user=root:new', /disabled| off/],
  'user delete': ['root', /root/],
  'role delete': ['app', /app/],
  'member add': async ({ expect, cluster }) => {
    // Only `quorate node` can run before it is added.
    for (const name of ['m2', 'm3']) {
      const member = await cluster.allocate();
      cluster.start(member, quorateCommand(member));
      await until(name, () => createClient({ endpoints: [member.url] }).status(), { retryOnError: true });
      await expect(`${member.url} --learner`, new RegExp(`${name} has joined`));
    }
  },
  'member list': ['', /m1 +Voter.*\n.*m2 +Learner/],
  'member remove': ['m3', /^removed m3/],
  'member promote': ['m2', /is a voter/],
  'member replace-voters': ['m1 m2', /^the voters are m1.*m2/],
  'transfer-leader': ['m2', /^m2 .*is the leader/],
  recover: async ({ kind, begin, expect, cluster, client }) => {
    await cluster.kill(cluster.members[1]!);
    await until('the loss of the leader', async () => !(await client.status()).leader);
    // A member stays ready during a short election.
    await until('an unready member', async () => !(await client.readiness()).ready);
    assert.match((await run(['status', `--endpoints=${cluster.urls[0]}`])).stdout, /\nm1 .* no: .*leader/);
    const args = `${cluster.urls[0]} --others-are-stopped`;
    // As in etcd, a recovery requires access to the member's command line.
    if (kind === 'etcd') return assert.match((await begin(args).ended).stderr, /use --force-new-cluster/);
    await expect(args, /m1 is the only voter/);
    assert.equal((await client.get('a/1'))?.value, 'green');
  },
};

function listClientCommands(command: Command, path: readonly string[] = []): string[] {
  const inner = command.commands.flatMap((one) => listClientCommands(one, [...path, one.name()]));
  return command.options.some(({ long }) => long === '--endpoints') ? [path.join(' '), ...inner] : inner;
}

test('every client command in the command table has a step', async () => {
  assert.deepEqual(Object.keys(steps).sort(), listClientCommands(await quorateProgram(() => true)).sort());
});

for (const [kind, launch] of Object.entries(launches)) {
  test(`against quorate ${kind}`, async (t) => {
    const bootstrap = async () => {
      const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
      t.after(() => cluster.remove());
      await cluster.bootstrap(1, launch);
      const client = createClient({ endpoints: cluster.urls, timeoutMs: 60_000 });
      await until('a ready member', async () => (await client.readiness()).ready, { retryOnError: true });
      return { cluster, client };
    };
    const { cluster, client } = await bootstrap();
    const startCluster = async () => (await bootstrap()).cluster.urls[0]!;
    for (const [name, step] of Object.entries(steps)) {
      const begin = (args: string, input = '') => {
        const words = `${name} ${args} --timeout=60s`
          .split(/ +/)
          .map((word) => word.replace('$DIR', cluster.directory));
        return start(words, { env: { QUORATE_ENDPOINTS: cluster.urls[0]! }, input });
      };
      const expect: Context['expect'] = async (args, output, input) => {
        const { code, stdout, stderr } = await begin(args, input).ended;
        assert.equal(code, 0, stdout + stderr);
        assert.match(stdout + stderr, output);
      };
      await t.test(name, () =>
        typeof step === 'function' ? step({ kind, cluster, client, startCluster, begin, expect }) : expect(...step),
      );
    }
  });
}
