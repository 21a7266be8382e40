// @test {"needs": []}

/** Runs the lock, election, lease and watch examples from their own text, and injects a fault while they work. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Client, lockHolder } from '../../client/index.ts';
import { Program } from '../cli/testing/program.ts';
import { endProcess } from '../harness/end-process.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { root } from './console-lines.ts';

type Fault = {
  /** Whether the examples must assume that their leases have ended. */
  readonly endsLeases: boolean;
  /** Resolves when the examples can reach a quorum again. */
  inject(cluster: LocalCluster, programs: readonly Program[]): Promise<void>;
};

type Run = Pick<Fault, 'endsLeases'> & { readonly program: Program; readonly client: Client };

type Example = {
  readonly source: string;
  /** The request during which the fault occurs. */
  readonly heldRequest?: string;
  /** Waits for the step at which the fault occurs. Default: the held request. */
  prepare?(run: Run): Promise<unknown>;
  verify(run: Run): Promise<void>;
};

const faults: Record<string, Fault> = {
  'a pause beyond their TTL': { endsLeases: true, inject: pauseBeyondTtl },
  'a stop of the cluster beyond their TTL': {
    endsLeases: true,
    async inject(cluster) {
      // This lease has at least 14 seconds left at any time, so it outlasts those of the examples.
      const { lost } = await cluster.client().holdLease(21);
      await cluster.shutDown();
      await until(() => lost.aborted);
      for (const member of cluster.members) cluster.restart(member);
      await cluster.settled();
    },
  },
  'a crash of their member': {
    endsLeases: false,
    async inject(cluster) {
      await cluster.kill(cluster.members[0]!);
      await cluster.leader();
    },
  },
};

const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
const blocks = ['README.md', 'client/README.md'].flatMap((file) =>
  [...read(file).matchAll(/```ts\n(.*?)```/gs)].map(([, block]) => block!),
);
const blockWith = (text: string): string =>
  blocks.find((block) => block.includes(text)) ?? assert.fail(`no example has ${text}`);

const examples: Record<string, Example> = {
  "the README's application": {
    source: blockWith("live.get('checkout')"),
    prepare: ({ program }) => program.printed('enabled: true'),
    async verify({ program, client }) {
      await client.put('flags/checkout', '{"enabled":false}');
      await program.printed('enabled: false');
    },
  },
  follow: watching(blockWith("?? 'none'"), 'config/color'),
  watch: watching(blockWith('watch({ prefix'), 'config/watched'),
  'a started watch': watching(blockWith('watch.start()'), 'jobs/1/result'),
  'configuration.ts': watching(read('examples/configuration.ts'), 'config/size'),
  'an expiring key': {
    // The example's deletes must not affect the others, and its TTL must outlast their start on a busy machine.
    source: blockWith("'sessions/42'").replaceAll('config/', 'unused/').replace(': 60', ': 600'),
    heldRequest: 'POST /v1/leases',
    async verify({ program, client }) {
      await assertExits(program, 0);
      assert.ok((await client.get('sessions/42'))?.lease);
    },
  },
  'a registration': {
    source: blockWith('register('),
    async prepare({ client }) {
      await until(async () => (await client.count({ prefix: 'services/' })) === 1);
      assert.equal(await lockHolder(client, 'services/api'), null, 'a registration does not look like a lock');
    },
    async verify({ program, client, endsLeases }) {
      if (endsLeases) await until(() => program.stderr.includes('lease_lost'));
      await until(async () => (await client.count({ prefix: 'services/' })) === 1);
      program.child.kill('SIGTERM');
      await assertExits(program, 0);
      assert.equal(await client.count({ prefix: 'services/' }), 0);
    },
  },
  'a registration, while it writes its key': {
    source: blockWith('register(').replace('services/', 'starting/'),
    heldRequest: 'PUT /v1/kv/starting/',
    async verify({ program, client, endsLeases }) {
      if (endsLeases) await until(() => program.stderr.includes('lease_lost'));
      await until(async () => (await client.count({ prefix: 'starting/' })) === 1);
      assert.equal(program.child.exitCode, null);
    },
  },
  withLock: {
    source: blockWith('tryLock'),
    heldRequest: 'POST /orders',
    verify: ({ program, endsLeases }) => (endsLeases ? assertExits(program, 1, /lease_lost/) : assertExits(program, 0)),
  },
  'lock.ts': {
    source: read('examples/lock.ts'),
    heldRequest: 'GET /v1/kv/account',
    async verify({ program, client, endsLeases }) {
      await assertExits(program, 0);
      const [, outcome] =
        /writes 10: (\w+)\n.*without the lock: refused/.exec(program.stdout) ?? assert.fail(program.stdout);
      if (endsLeases) assert.equal(outcome, 'refused');
      assert.equal((await client.get('account'))?.value, outcome === 'done' ? '10' : undefined);
    },
  },
  campaign: {
    source: blockWith('campaign('),
    prepare: ({ program }) => program.printed('leading'),
    async verify({ program, endsLeases }) {
      const { length } = program.stdout;
      await program.printed(endsLeases ? TWO_TERMS : new RegExp(`^.{${length}}.*leading`, 's'));
      program.child.kill('SIGTERM');
      await assertExits(program, 0);
    },
  },
  observeLeader: {
    source: blockWith('observeLeader('),
    prepare: ({ program }) => program.printed('leads'),
    async verify({ program, client, endsLeases }) {
      if (endsLeases) await program.printed(TWO_TERMS);
      await program.printed(/no leader\n$/);
      assert.equal(await lockHolder(client, 'locks/scheduler'), null);
      assert.doesNotMatch(program.stdout, /^(.+\n)\1/m, 'no leader is reported twice');
    },
  },
};

const TWO_TERMS = /token (\d+)\n.*token (?!\1\n)\d+\n/s;

for (const [what, fault] of Object.entries(faults)) {
  test(`the examples handle ${what}`, { timeout: 300_000 }, async (t) => {
    const cluster = await LocalCluster.form(3);
    t.after(() => cluster.remove());
    const client = cluster.client();
    const runs = Object.entries(examples).map(([name, example]) => {
      return { ...fault, name, example, client, program: startExample(t, example, cluster.urls) };
    });
    for (const run of runs) await (run.example.prepare?.(run) ?? run.program.printed('request held'));
    const programs = runs.map(({ program }) => program);
    await fault.inject(cluster, programs);
    for (const { child } of programs) child.kill('SIGUSR2');
    for (const run of runs) await t.test(run.name, () => run.example.verify(run));
  });
}

// The limit must outlast a request on a busy machine, and still be shorter than a pause.
const limitedLock = { source: blockWith('lockOutageTimeoutMs').replace('2000', '6000') };

test('the example with an outage limit does not count a pause as an outage', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const program = startExample(t, { ...limitedLock, heldRequest: 'PUT /v1/kv/locks' }, cluster.urls);
  await program.printed('request held');
  await pauseBeyondTtl(cluster, [program]);
  program.child.kill('SIGUSR2');
  await assertExits(program, 0);
  assert.match(program.stdout, /^(request held\n){2,}locked\n$/, 'it joins the queue again, and runs its job once');
});

test('the example with an outage limit fails over, and fails without a cluster', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const { url: deadUrl } = await cluster.allocate();
  await assertExits(startExample(t, limitedLock, [deadUrl, ...cluster.urls]), 0);
  const program = startExample(t, { ...limitedLock, heldRequest: 'PUT /v1/kv/locks' }, cluster.urls);
  await program.printed('request held');
  await cluster.shutDown();
  program.child.kill('SIGUSR2');
  await assertExits(program, 1, /unreachable/);
});

test('every lock, election, lease and watch example of the READMEs is listed here', () => {
  const withoutLiterals = (source: string) => source.replace(/'.*?'|\d+/g, '');
  const tested = [...Object.values(examples), limitedLock].map(({ source }) => withoutLiterals(source));
  for (const block of blocks.filter((one) => /(?:Lock|Lease|Leader|campaign|watch|follow|register)\(/.test(one)))
    assert.ok(tested.includes(withoutLiterals(block)), block);
});

async function pauseBeyondTtl(cluster: LocalCluster, programs: readonly Program[]): Promise<void> {
  for (const { child } of programs) child.kill('SIGSTOP');
  await until('the leases to expire', async () => {
    for await (const { lease } of cluster.client().range()) if (lease !== null) return false;
    return true;
  });
  for (const { child } of programs) child.kill('SIGCONT');
}

/** An example that prints the values of a key. */
function watching(source: string, key: string): Example {
  return {
    source,
    prepare: ({ program, client }) =>
      until(`the example to watch ${key}`, async () => {
        await client.put(key, 'before');
        return /before.*before/s.test(program.stdout);
      }),
    async verify({ program, client }) {
      await client.put(key, 'after');
      await program.printed('after');
    },
  };
}

function startExample(
  t: TestContext,
  { source, heldRequest = '' }: Pick<Example, 'source' | 'heldRequest'>,
  urls: readonly string[],
): Program {
  const endpoints = JSON.stringify(urls);
  const preamble = source.includes('createClient')
    ? ''
    : `import { createClient } from 'quorate-client'; const client = createClient({ endpoints: ${endpoints} });`;
  const program = new Program(
    `--import=${import.meta.resolve('./example-fetch.ts')}`,
    [
      '--input-type=module-typescript',
      '--eval',
      (preamble + source)
        .replace(/'quorate[-/]client'/g, `'${import.meta.resolve('../../client/index.ts')}'`)
        .replace('quorate-client/node', import.meta.resolve('../../client/node/index.ts'))
        .replace('./endpoints.ts', import.meta.resolve('../../examples/endpoints.ts'))
        .replace(/\['http.*?\]/, endpoints),
    ],
    { env: { QUORATE_ENDPOINTS: urls.join(), HELD_REQUEST: heldRequest } },
  );
  t.after(() => endProcess(program.child));
  return program;
}

async function assertExits(program: Program, expectedCode: number, expectedError = /^$/): Promise<void> {
  const { code, stderr } = await program.ended;
  assert.equal(code, expectedCode, stderr);
  if (code !== 0) assert.match(stderr, expectedError);
}
