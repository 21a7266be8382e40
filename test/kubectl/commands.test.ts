/**
 * Tests each `kubectl quorate` command against one real member that requires client certificates, with and without RBAC
 * permissions.
 */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { verifySnapshot } from '../../node/restore/restore-snapshot.ts';
import { KUBECTL_PLUGIN } from '../../tools/test-runner/programs-under-test.ts';
import { type Finished, Program } from '../cli/testing/program.ts';
import { type OneMember, planted, startOneMember } from './one-member.ts';

let one: OneMember;
before(async () => {
  one = await startOneMember();
});
after(() => one[Symbol.asyncDispose]());
afterEach(() => one.api.forbidden.clear());

function kubectl(...args: readonly string[]): Promise<Finished> {
  return new Program(KUBECTL_PLUGIN, args, { env: { KUBECONFIG: one.kubeconfig } }).ended;
}

test('status prints the cause first, then the members', async () => {
  const { code, stdout, stderr } = await kubectl('status');
  assert.deepEqual([code, stderr], [0, '']);
  const [headline, also, , headers, member] = stdout.split('\n');
  assert.equal(headline, 'db: ready. 1 of 1 voters are ready.');
  assert.match(also!, /^also +A drain interrupts writes.*\(DisruptionBudget=False\)$/);
  assert.match(headers!, /^MEMBER +ROLE +TERM +LAG +VERSION +NODE +STATE$/);
  assert.match(member!, /^db-0 +Leader +\d+ +0 +\d+\.\d+\.\d+ +node-1 +ready$/);
});

test("status without permission to reach pods says so, and shows the operator's view", async () => {
  one.api.forbidden.add('get pods/portforward');
  const { code, stdout, stderr } = await kubectl('status', 'db');
  assert.equal(code, 0);
  assert.match(stdout, /^db-0 +Leader +- +- +- +node-1 +ready/m);
  assert.match(stderr, /^kubectl quorate: cannot query the members: .*cannot get resource "pods\/portforward"/);
});

test("status reports a missing operator first, and uses the members' live status", async () => {
  one.lease.holderIdentity = '';
  try {
    const { code, stdout } = await kubectl('status');
    assert.equal(code, 0);
    const [headline, before] = stdout.split('\n');
    assert.match(
      headline!,
      /^db: 1 of 1 members are ready, but no operator is running: the Lease quorate-system\/quorate-operator /,
    );
    assert.match(before!, /^before +ready\. 1 of 1 voters are ready\.$/);
    assert.match((await kubectl('status', '-A')).stdout, /^apps +db +no .* No operator is running: /m);
    assert.match((await kubectl('plan')).stdout, /^No operator is running: .*\nNothing to do/);
  } finally {
    one.lease.holderIdentity = 'quorate-operator-2';
  }
});

test('a request to a busy API server is retried', async () => {
  one.api.busyFor = 1;
  const { code, stdout } = await kubectl('status');
  assert.deepEqual([code, stdout.split('\n')[0]], [0, 'db: ready. 1 of 1 voters are ready.']);
});

test('plan rejects a misspelled field, as kubectl does', async () => {
  const file = join(one.directory, 'misspelt.json');
  await writeFile(file, JSON.stringify({ kind: 'RaftCluster', metadata: { name: 'db' }, spec: { replica: 3 } }));
  const { code, stderr } = await kubectl('plan', '-f', file);
  assert.equal(code, 1);
  assert.match(stderr, /unknown field "spec\.replica"/);
});

test('plan shows the next actions for a change without applying it', async () => {
  const { code, stdout, stderr } = await kubectl('plan', '--replicas=3', '-o', 'json');
  assert.deepEqual([code, stderr], [0, '']);
  const { steps, end } = JSON.parse(stdout) as { steps: { act: { kind: string } }[]; end: string };
  const kinds = steps.map(({ act }) => act.kind);
  assert.ok(kinds.includes('ScaleSet') && kinds.includes('SetVoters'), kinds.join());
  assert.equal(end, 'Done');
  assert.deepEqual(Object.keys(JSON.parse(stdout) as object), ['steps', 'end', 'plan', 'operatorActs']);
});

test('plan shows no action for a reconciled cluster, even if the plugin would render different pods than the operator', async () => {
  const { stdout } = await kubectl('plan');
  assert.equal(stdout, 'Nothing to do: the cluster matches its spec.\n');
});

test("plan without permission to read its inputs falls back to the operator's status", async () => {
  one.api.forbidden.add('list persistentvolumeclaims');
  const { code, stdout, stderr } = await kubectl('plan');
  assert.equal(code, 1);
  assert.match(stderr, /cannot list resource "persistentvolumeclaims"/);
  assert.match(stdout, /^db: ready\./);
});

test('logs are readable and sorted by time', async () => {
  const { code, stdout } = await kubectl('logs', '--tail', '4');
  assert.equal(code, 0);
  const lines = stdout.split('\n');
  assert.equal(lines[0], '2026-01-02 03:04:05.000  db-0  INFO  role_changed role=Leader term=2');
  assert.match(lines[2]!, /^2026-01-02 03:04:07\.000 {2}db-0 {2}TypeError: /);
});

test('snapshot save writes a complete snapshot to a file or standard output, and never overwrites a file', async () => {
  const file = join(one.directory, 'db.snapshot');
  const saved = await kubectl('snapshot', 'save', file);
  assert.equal(saved.code, 0, saved.stderr);
  const { rowCount } = await verifySnapshot(file);
  assert.ok(rowCount > 0);
  const again = await kubectl('snapshot', 'save', file);
  assert.deepEqual([again.code, again.stderr.includes('already exists')], [1, true]);
  const streamed = await kubectl('snapshot', 'save', '-');
  assert.equal(streamed.code, 0, streamed.stderr);
  assert.ok(streamed.stdout.startsWith('QSNP'));
});

test('snapshot save without the token leaves no file', async () => {
  one.api.forbidden.add('get secrets');
  const file = join(one.directory, 'none.snapshot');
  const { code, stderr } = await kubectl('snapshot', 'save', file);
  assert.equal(code, 1);
  assert.match(stderr, /cannot get resource "secrets"/);
  assert.deepEqual(
    readdirSync(one.directory).filter((name) => name.startsWith('none.')),
    [],
  );
});

test('transfer-leader reaches the member and prints its response', async () => {
  const { code, stdout, stderr } = await kubectl('transfer-leader', '--to', 'nobody');
  assert.deepEqual([code, stdout], [1, '']);
  assert.match(stderr, /member 'nobody' not found; the members are 1 \(db-0\)/);
});

test('top and profile reach the member through the API server', async () => {
  const top = await kubectl('top', 'db', '--seconds=1');
  assert.match(top.stdout, /^db-0: \d+ connections?, .*\n\n +HOST .*\n +127\.0\.0\.1 /, top.stderr);
  const file = join(one.directory, 'db.cpuprofile');
  const profile = await kubectl('profile', '--seconds=1', `--file=${file}`);
  assert.equal(profile.stdout, `saved a CPU profile of db-0 to ${file}\n`, profile.stderr);
});

test('drill does nothing if a fault would cause an outage', async () => {
  const { code, stdout, stderr } = await kubectl('drill', 'db');
  assert.deepEqual([code, stdout], [1, '']);
  assert.equal(
    stderr,
    'kubectl quorate: cannot start a drill on db: a fault would cause an outage: a drill requires 3 voters, and the cluster has 1\n',
  );
});

test('replace needs either members or the class option, and keeps the only voter', async () => {
  for (const args of [[], ['db-0', '--other-storage-class']]) {
    const { code, stderr } = await kubectl('replace', 'db', ...args);
    assert.equal(code, 2);
    assert.match(stderr, /specify either the members to replace or --other-storage-class/);
  }
  const { code, stdout, stderr } = await kubectl('replace', 'db', 'db-0', '--yes');
  assert.deepEqual([code, stdout], [1, '']);
  assert.match(stderr, /nothing was changed:\n- the cluster has 1 voter, .*set spec\.replicas to 3/);
});

test('report writes one file without secrets, even if some data cannot be read', async () => {
  one.api.forbidden.add('list events');
  const file = join(one.directory, 'report.tar.gz');
  const { code, stderr } = await kubectl('report', '--file', file);
  assert.equal(code, 0, stderr);
  assert.match(stderr, /not included: objects\/events.json: .*cannot list resource "events"/);
  const content = gunzipSync(await readFile(file)).toString('latin1');
  for (const part of ['about.txt', 'plan.txt', 'objects/raftcluster.json', 'members/db-0/metrics.txt', 'role_changed'])
    assert.ok(content.includes(part), `no ${part}`);
  assert.ok(content.includes('quorate_'), 'no metrics of the member');
  for (const [name, secret] of Object.entries(planted)) assert.ok(!content.includes(secret), `it holds the ${name}`);
  // Check that the planted value is stored. Otherwise its absence from the report would prove nothing.
  assert.equal((await one.client.get(planted.storedKey))?.value, planted.storedValue);
});

test("report omits another application's events, and only its owner can read it", async () => {
  one.api.forbidden.delete('list events');
  const file = join(one.directory, 'own-report.tar.gz');
  assert.equal((await kubectl('report', '--file', file)).code, 0);
  const content = gunzipSync(await readFile(file)).toString('latin1');
  assert.ok(content.includes('Started the member'));
  for (const [name, secret] of Object.entries(planted)) assert.ok(!content.includes(secret), `it holds the ${name}`);
  assert.equal((await stat(file)).mode & 0o777, 0o600);
});

test('a user error is reported in one line', async () => {
  const unknown = await kubectl('status', 'none');
  assert.deepEqual(
    [unknown.code, unknown.stderr],
    [1, 'kubectl quorate: RaftCluster none not found in namespace apps\n'],
  );
  assert.equal((await kubectl('plan', '--replicas=many')).code, 2);
});
