/** A command whose change may have taken effect says so, and how to find out. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deadEndpoint, FakeMember, failure, hangUp, json, type Responder } from '../../client/testing/fake-member.ts';
import { run } from './testing/program.ts';

const members = [1, 2, 3].map((id) => ({ id, name: `m${id}`, role: 'Voter' }));
/** Serves as the status and as the membership. */
const survivor = {
  name: 'm1',
  incarnation: 'a',
  state: 'Member',
  member_id: 1,
  cluster_id: 'old',
  leader: 0,
  config_index: 1,
  members,
};

function startMember(onChange: Responder, status: object = survivor): Promise<FakeMember> {
  return FakeMember.start((response, asked) =>
    (asked.method === 'GET' ? json(200, status) : onChange)(response, asked),
  );
}

test('a recovery may take longer than other commands, in one attempt', async () => {
  await using member = await startMember((response, asked) =>
    setTimeout(json(200, { ok: true }), 5500, response, asked),
  );
  const { code, stdout, stderr } = await run(['recover', member.url, '--others-are-stopped']);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^m1 is the only voter/);
  assert.equal(member.asked.filter(({ method }) => method === 'POST').length, 1);
});

test('a recovery without a response names the cluster ID to look for', async () => {
  await using member = await startMember(() => {});
  const { code, stderr } = await run(['recover', member.url, '--others-are-stopped', '--timeout=5s', '--json']);
  const { cluster_id } = JSON.parse(member.asked.at(-1)!.body);
  assert.equal(code, 1);
  assert.match(stderr, new RegExp(`the recovery may have happened.*quorate status.*cluster ID ${cluster_id}`));
  assert.match(stderr, /"code":"unreachable"/);
});

test('a repeated recovery says that the first has succeeded', async () => {
  await using member = await startMember(hangUp, { ...survivor, cluster_id: 'new', leader: 1, members: [members[0]] });
  const { stderr } = await run(['recover', member.url, '--others-are-stopped']);
  assert.match(stderr, /only member of cluster new, as after a successful recovery/);
});

test('each irreversible command says what may have happened', async () => {
  await using member = await startMember(failure(500, 'internal'));
  for (const command of [
    'member remove m3',
    'member replace-voters m1 m2',
    'compact 5',
    'del --all',
    'put a 1',
    'lease revoke 7',
  ]) {
    const { code, stderr } = await run([...command.split(' '), `--endpoints=${member.url}`, '--timeout=1m']);
    assert.equal(code, 1);
    assert.match(stderr, /made to answer internal; .* may have .*: check /, command);
  }
  member.respond(hangUp);
  const { stderr } = await run(['user', 'delete', 'ann', `--endpoints=${member.url}`, '--timeout=1m']);
  assert.match(stderr, /may have been applied: check with quorate user list/);
});

test('a refused connection leaves the outcome unknown only after a lost response', async () => {
  const member: FakeMember = await startMember(() => void member[Symbol.asyncDispose]());
  const crashed = await run(['del', 'a', `--endpoints=${member.url}`]);
  await member[Symbol.asyncDispose]();
  assert.match(crashed.stderr, /the delete may have been applied/);
  const down = await run(['del', 'a', `--endpoints=${await deadEndpoint()}`, '--timeout=2s']);
  assert.match(down.stderr, /connection refused; is the cluster running\?/);
  assert.doesNotMatch(down.stderr, /may have/);
});
