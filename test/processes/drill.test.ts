/** Tests that `quorate drill` passes when members crash, and fails when they violate consistency. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import type { Report } from '../../cli/drill/report/events.ts';
import { run, start } from '../cli/testing/program.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { type Lie, LyingRelay } from './lying-relay.ts';

let cluster: LocalCluster;
before(async () => {
  cluster = await LocalCluster.form(3);
});
after(() => cluster?.remove());

const endpoints = (): string => `--endpoints=${cluster.members.map(({ url }) => url).join()}`;

async function assertNothingIsLeft(): Promise<void> {
  const client = cluster.client();
  assert.equal(await client.count({ prefix: 'quorate-drill/' }), 0);
  assert.deepEqual(await client.leases(), []);
}

test('a drill reports a leader crash, verifies the data, and cleans up', async () => {
  const file = `${cluster.directory}/report.json`;
  await using program = start(['drill', endpoints(), `--report-file=${file}`]);
  await program.printed('4 writers and as many readers are running on m1, m2, m3');
  const second = await run(['drill', endpoints(), '--for=1s']);
  assert.equal(second.code, 1);
  assert.match(second.stderr, /^quorate: another drill is running \(\S+ since 20/);

  const leader = await cluster.leader();
  await cluster.kill(leader);
  await cluster.leader(cluster.members.filter((member) => member !== leader));
  const notWell = `cannot start a drill while a member is unhealthy: ${leader.name}: `;
  await using impatient = start(['drill', endpoints()]);
  await using waiting = start(['drill', endpoints()]);
  await Promise.all([impatient, waiting].map((one) => one.printed(`waiting: ${notWell}`)));
  impatient.child.kill('SIGINT');
  assert.match((await impatient.ended).stderr, new RegExp(`^quorate: ${notWell}`));
  cluster.restart(leader);
  assert.match((await waiting.ended).stderr, /^quorate: another drill is running /, 'it waits until all are well');
  await cluster.settled();
  program.child.kill('SIGINT');
  const { code, stdout, stderr } = await program.ended;
  assert.deepEqual([code, stderr], [0, ''], stdout);
  assert.match(
    stdout,
    /every write was applied exactly once, and no read was stale\na quorum has the same keys at revision /,
  );
  assert.match(stdout, /\nPASSED, report in .*report\.json\n$/);
  const report = JSON.parse(readFileSync(file, 'utf8')) as Report;
  assert.equal(report.verdict, 'PASSED');
  assert.ok(report.writes > 0 && report.reads > 0);
  await assertNothingIsLeft();
});

test('a drill transfers leadership periodically, and reports events as JSON', async () => {
  await using program = start(['drill', endpoints(), '--transfer-leader-every=200ms', '--json']);
  await program.printed(/"LeaderAsked".* is the leader"/);
  program.child.kill('SIGINT');
  const { code, stdout } = await program.ended;
  assert.equal(code, 0, stdout);
  const news = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.ok(
    news.some(({ kind, outcome }) => kind === 'LeaderAsked' && outcome.endsWith(' is the leader')),
    stdout,
  );
  assert.equal(news.at(-1).verdict, 'PASSED');
});

test('--for ends the drill without a signal', async () => {
  const { code, stdout } = await run(['drill', endpoints(), '--for=1s', '--json']);
  assert.equal(code, 0, stdout);
  assert.equal((JSON.parse(stdout.trim().split('\n').at(-1)!) as Report).verdict, 'PASSED');
});

const lies: readonly { readonly lie: Lie; readonly found: RegExp }[] = [
  { lie: 'LosesWrite', found: /write \d+ was acknowledged, but a later read returned \d+|only \d+ of \d+ writes/ },
  { lie: 'WritesTwice', found: /\d+ writes were applied \d+ times/ },
  { lie: 'ReadsThePast', found: /was acknowledged, but a later read returned/ },
];

for (const { lie, found } of lies) {
  test(`a drill detects a consistency violation: ${lie}`, async () => {
    await using relay = await LyingRelay.start(cluster.members[0]!.url, lie, '/v1/kv/quorate-drill');
    // The drill exits at the first violation.
    const args = ['drill', `--endpoints=${relay.url}`, '--writers=1', `--report-file=${cluster.directory}/${lie}.json`];
    const { code, stdout, stderr } = await run(args);
    assert.deepEqual([code, stderr], [1, ''], stdout);
    assert.match(stdout, found);
    assert.match(stdout, /\nFAILED, report in /);
    await assertNothingIsLeft();
  });
}

// This test must be last, because the drill's lease and lock outlive it.
test('a lasting quorum loss fails the drill, which reports the write gap', async () => {
  await using program = start(['drill', endpoints(), '--timeout=5s', '--json']);
  await program.printed(/"Progress","time_ms":\d+,"writes":[1-9]/);
  await Promise.all(cluster.members.slice(1).map((member) => cluster.kill(member)));
  const { code, stdout } = await program.ended;
  assert.equal(code, 1);
  assert.match(stdout, /"NoWrite"/, 'it is told while it lasts');
  const report = JSON.parse(stdout.trim().split('\n').at(-1)!) as Report;
  assert.match(report.why!, /^the cluster did not recover in time: /);
  assert.ok(report.gaps[0]!.gap_ms > 1000, stdout);
});
