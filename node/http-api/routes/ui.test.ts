import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import type { ApiClusterView, ApiMemberEvent, ApiMemberView, ApiStatus } from '../../../client/api/status.ts';
import { startTestApi } from '../testing/start-test-api.ts';

const directory = path.join(import.meta.dirname, '../../console');

type Sentence = { readonly kind: string; readonly text: string };
/** The console's scripts: JavaScript with JSDoc types, checked by console/tsconfig.json. */
const { changesBetween, describeEvent, describeMembership, entryAt, leaderOf, roleOf, stripWindow } = (await import(
  path.join(directory, 'cluster/members.js')
)) as {
  changesBetween(before: ApiClusterView | null, after: ApiClusterView): Sentence[];
  describeEvent(event: ApiMemberEvent, self: string): Sentence | null;
  describeMembership(before: object | undefined, after: object): string[];
  entryAt(status: ApiStatus, index: number): string;
  leaderOf(view: ApiClusterView): ApiMemberView | null;
  roleOf(member: ApiMemberView, view: ApiClusterView): string;
  stripWindow(view: ApiClusterView, cells: number): { first: number; last: number };
};
const { sumByName } = (await import(path.join(directory, 'cluster/tiles.js'))) as {
  sumByName(exposition: string): Map<string, number>;
};
const { healthOf } = (await import(path.join(directory, 'cluster/health.js'))) as {
  healthOf(view: ApiClusterView): { level: string; text: string };
};

test('the console and all its files are served with a strict content security policy', async (t) => {
  const { request } = await startTestApi(t);
  const page = await request('/ui');
  assert.equal(page.headers.get('content-type'), 'text/html; charset=utf-8');
  const policy = page.headers.get('content-security-policy')!;
  assert.match(policy, /default-src 'none'/);
  assert.doesNotMatch(policy, /unsafe|\*|https?:/);
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /\.(js|css|svg)$/.test(name),
  );
  for (const name of files) {
    const response = await request(`/ui/${name}`);
    assert.equal(response.status, 200, name);
    const text = await response.text();
    if (name === 'text/diff-package.js') {
      const { default: diff } = await import(`data:text/javascript,${encodeURIComponent(text)}`);
      assert.equal(diff.diffArrays(['a'], ['b']).length, 2);
    } else assert.equal(text, readFileSync(path.join(directory, name), 'utf8'));
    assert.equal(response.headers.get('x-content-type-options'), 'nosniff');
  }
  const html = await page.text();
  for (const [, name] of html.matchAll(/(?:src|href)="ui\/([^"]+)"/g)) assert.ok(files.includes(name!), name);
  assert.doesNotMatch(html, /<script>|style=|onclick=/);
});

test('a browser that opens / or /ui/ reaches the console, also behind a path prefix', async (t) => {
  const { request } = await startTestApi(t);
  for (const start of ['/', '/ui/']) {
    const { status, headers } = await request(start, { headers: { accept: 'text/html,*/*' }, redirect: 'manual' });
    assert.equal(status, 302, start);
    assert.equal(new URL(headers.get('location')!, `http://proxy/db${start}`).pathname, '/db/ui');
  }
  assert.match(await (await request('/')).text(), /console is at \/ui/);
});

test('unchanged files return 304, and only console files are served', async (t) => {
  const { request } = await startTestApi(t);
  const etag = (await request('/ui')).headers.get('etag')!;
  assert.equal((await request('/ui', { headers: { 'if-none-match': etag } })).status, 304);
  for (const name of ['tsconfig.json', '..%2Fui.ts', 'toString', 'none.js', 'keys', '..%2F/main.ts']) {
    assert.equal((await request(`/ui/${name}`)).status, 404, name);
  }
});

const member = (id: number, status: Partial<ApiStatus> | string): ApiMemberView =>
  typeof status === 'string'
    ? { id, name: `m${id}`, is_self: false, error: status }
    : { id, name: `m${id}`, is_self: false, status: { state: 'Member', ...status } as ApiStatus };
const view = (...members: ApiMemberView[]): ApiClusterView => ({ time_ms: 0, members });
const texts = (before: ApiClusterView | null, after: ApiClusterView) =>
  changesBetween(before, after).map(({ text }) => text);

test('each member status maps to its role', () => {
  assert.equal(roleOf(member(1, { role: 'PreCandidate' }), view()), 'candidate');
  assert.equal(roleOf(member(1, { role: 'Leader' }), view()), 'leader');
  assert.equal(roleOf(member(1, { state: 'Parked', role: 'Follower' }), view()), 'parked');
  assert.equal(roleOf(member(1, 'refused'), view()), 'unreachable');
});

test('if two members claim leadership, the higher term wins', () => {
  const both = view(member(1, { role: 'Leader', term: 3 }), member(2, { role: 'Leader', term: 4 }));
  assert.equal(leaderOf(both)?.id, 2);
});

test('elections, leader changes, failures and membership changes are described', () => {
  const calm = view(member(1, { role: 'Leader', term: 3 }), member(2, { role: 'Follower', term: 3 }));
  assert.deepEqual(texts(null, calm), []);
  assert.deepEqual(texts(calm, calm), []);
  const election = view(member(1, 'connect ECONNREFUSED'), member(2, { role: 'Candidate', term: 4 }));
  assert.deepEqual(texts(calm, election), [
    'm1 is unreachable: connect ECONNREFUSED',
    'm2 is a candidate in term 4',
    'no leader is known',
  ]);
  const after = view(member(1, { role: 'Follower', term: 4 }), member(2, { role: 'Leader', term: 4 }));
  assert.deepEqual(texts(election, after), ['m1 is reachable again as follower', 'm2 is the leader in term 4']);
  assert.deepEqual(texts(after, view(member(2, { role: 'Leader', term: 4 }), member(3, { role: 'Learner' }))), [
    'm3 joined the cluster',
    'm1 is no longer a member',
  ]);
  assert.equal(
    describeEvent({ time_ms: 0, kind: 'ElectionStarted', term: 5, reason: 'silence' }, 'm1')?.text,
    'm1 started an election for term 5: silence',
  );
});

test('a parked member, which lists only itself, reports no change of the membership', () => {
  const self = (status: Partial<ApiStatus>) => ({ ...member(1, status), is_self: true });
  const [running, removed] = [view(self({}), member(2, {})), view(self({ state: 'Parked', reason: 'Removed' }))];
  assert.deepEqual(texts(running, removed), ['m1 is parked because it was removed from the cluster']);
  assert.deepEqual(texts(removed, running), []);
});

test('earlier membership changes name their members', () => {
  const alone = { members: [1], voters: [1], names: ['m1'] };
  const joined = { members: [1, 4], voters: [1], names: ['m1', 'm4'] };
  const history = [alone, joined, { ...joined, voters: [1, 4] }, alone];
  assert.deepEqual(
    history.flatMap((after, at) => describeMembership(history[at - 1], after)),
    ['the members are m1', 'm4 joined the cluster', 'm4 was promoted to voter', 'm4 was removed'],
  );
});

test('the health says why writes fail', () => {
  const healthWith = (own: Partial<ApiStatus>, other: Partial<ApiStatus> | string = {}) => {
    const self = { ...member(1, { name: 'm1', leader: 1, role: 'Leader', ...own }), is_self: true };
    const { level, text } = healthOf(view(self, member(2, other)));
    return `${level}: ${text}`;
  };
  assert.equal(healthWith({ following: 'abc' }), 'good: 2 of 2 reachable · read-only standby');
  assert.equal(healthWith({}, { state: 'Parked' }), 'warning: 2 of 2 reachable, 1 parked · accepts writes');
  assert.match(healthWith({ state: 'Parked', leader: 0 }), /^bad: .* writes fail: m1 is parked/);
  assert.match(healthWith({}, { no_space: true }), /^bad: .* writes fail: out of space/);
  assert.match(healthWith({ corrupt_members: [2] }), /^bad: .* writes fail: the members' data differs/);
  // A status that cannot be read does not make a working member unreachable.
  const peers = (last_contact_ms: number) => [
    { id: 2, match: 1, state: 'Replicate' as const, last_contact_ms, round_trip_ms: 1 },
  ];
  assert.match(healthWith({ peers: peers(50) }, 'certificate required'), /^good: 2 of 2/);
  assert.match(healthWith({ peers: peers(9000) }, 'certificate required'), /^warning: 1 of 2/);
  const self = { ...member(1, { leader: 1 }), is_self: true };
  assert.equal(healthOf(view(self, { ...member(2, 'any text'), is_denied: true })).level, 'good');
});

test('the log strips of all members show the same indexes', () => {
  const two = view(member(1, { last_index: 100 }), member(2, { last_index: 40 }), member(3, 'gone'));
  assert.deepEqual(stripWindow(two, 20), { first: 81, last: 100 });
  assert.deepEqual(stripWindow(view(member(1, { last_index: 5 })), 20), { first: 1, last: 5 });
  const status = { first_index: 3, applied: 5, commit: 6, last_index: 8 } as ApiStatus;
  assert.deepEqual(
    [2, 3, 5, 6, 7, 9].map((index) => entryAt(status, index)),
    ['cut', 'applied', 'applied', 'committed', 'appended', 'missing'],
  );
});

test('metrics are summed over their labels', () => {
  const text = '# HELP a b\na_total{x="1} 5"} 2\na_total{x="2"} 3\nb 1.5\n';
  assert.deepEqual(
    [...sumByName(text)],
    [
      ['a_total', 5],
      ['b', 1.5],
    ],
  );
});
