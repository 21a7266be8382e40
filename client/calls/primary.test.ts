/** How the client treats clusters that are not the primary. standby/two-clusters.test.ts uses real members. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createClient } from '../client.ts';
import type { ClientOptions } from '../options.ts';
import { mockTime } from '../testing/mock-time.ts';

const RESULT = { revision: 7, count: 3, id: '1', ttl_seconds: 5 };

const refuse = (code: string, message = code, status = 409) => Response.json({ error: { code, message } }, { status });
const RESPONSES = {
  primary: () => Response.json(RESULT),
  standby: () => refuse('follower'),
  fenced: () => refuse('follower', 'this cluster follows cluster 2, which has taken over or is taking over'),
  replaced: () => refuse('replaced'),
  slow: () => refuse('timeout', 'timeout', 504),
  parked: () => refuse('parked', 'parked', 503),
  leaderless: () => refuse('no_leader', 'no_leader', 503),
  busy: () => refuse('overloaded', 'overloaded', 429),
  promoted: () => refuse('retry_unsafe'),
  badGateway: () => new Response('<html>', { status: 502 }),
  unrouted: () => new Response('<html>', { status: 404 }),
  throttled: () => new Response('<html>', { status: 429 }),
  down: (): Response => {
    throw new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } });
  },
};
type Kind = keyof typeof RESPONSES;

/** Each endpoint gives its responses in turn, and repeats the last one. */
function connect(scripts: Kind[][], options: Partial<ClientOptions> = {}) {
  const asked: { kind: Kind; headers: Headers }[] = [];
  const fetch: typeof globalThis.fetch = async (url, init) => {
    const script = scripts[Number(new URL(new Request(url).url).port) - 1]!;
    const kind = script.length > 1 ? script.shift()! : script[0]!;
    asked.push({ kind, headers: new Headers(init?.headers) });
    return RESPONSES[kind]();
  };
  const endpoints = scripts.map((_, at) => `http://member:${at + 1}`);
  return { asked, client: createClient({ endpoints, fetch, ...options }) };
}

for (const kind of ['standby', 'fenced', 'replaced'] as const) {
  test(`a write passes a ${kind} cluster, and still states the age of an attempt in doubt`, async () => {
    const { client, asked } = connect([['slow'], [kind], ['primary']]);
    assert.equal((await client.put('k', 'v')).revision, 7);
    assert.deepEqual(
      asked.map(({ headers }) => headers.has('x-quorate-retry-age-ms')),
      [false, true, true],
    );
  });
}

test('a call fails at once if all endpoints are standbys, and only a read names the option', async () => {
  const { client, asked } = connect([['standby'], ['standby']]);
  await assert.rejects(client.put('k', 'v'), { code: 'follower', message: 'follower' });
  await assert.rejects(client.count(), { code: 'follower', message: /allowStandby: true$/ });
  assert.equal(asked.length, 4);
});

test('a call waits for the end of a switchover or a failover', async () => {
  for (const source of ['fenced', 'replaced', 'down'] as const)
    await connect([[source], ['standby', 'standby', 'primary']]).client.put('k', 'v');
  await connect([['fenced', 'fenced', 'primary']]).client.count();
});

test("a call that runs out of time reports the source's outage, and not the standby's refusal", async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const { client } = connect([['down'], ['standby']], { timeoutMs: 60_000, onRetry: () => (nowMs += 60_000) });
  await assert.rejects(client.count(), { code: 'unreachable', message: /member:1.*follower/ });
});

test("a promoted cluster's refusal of a retry is final, and no refusal clears the doubt", async () => {
  for (const kind of ['promoted', 'standby', 'replaced'] as const) {
    const { client, asked } = connect([['slow', kind]]);
    await assert.rejects(client.put('k', 'v'), { code: 'outcome_unknown' });
    assert.equal(asked.length, 2);
  }
});

test('a command falls back to a standby beside a member that cannot serve, but waits for a busy primary', async () => {
  const readBeside = async (other: Kind[]): Promise<string[]> => {
    const reported: string[] = [];
    const { client } = connect([other, ['standby', 'primary']], { onStandbyRead: (one) => reported.push(one) });
    await client.count();
    return reported;
  };
  for (const kind of ['down', 'parked', 'leaderless'] as const)
    assert.deepEqual(await readBeside([kind]), ['http://member:2'], kind);
  assert.deepEqual(await readBeside(['busy', 'primary']), []);
});

test("a command falls back to a standby beside a proxy without a member, but not beside a proxy's rate limit", async () => {
  const readBefore = async (other: Kind): Promise<string[]> => {
    const reported: string[] = [];
    const { client } = connect([['standby', 'primary'], [other]], { onStandbyRead: (one) => reported.push(one) });
    await client.count();
    return reported;
  };
  for (const kind of ['badGateway', 'unrouted'] as const)
    assert.deepEqual(await readBefore(kind), ['http://member:1'], kind);
  assert.deepEqual(await readBefore('throttled'), []);
});

test('a change of the replication state is not repeated at other members', async () => {
  const { client } = connect([['standby'], ['primary']]);
  await assert.rejects(client.changeReplication({ kind: 'AllowRecopy' }), { code: 'follower' });
});

test('a read of a member that ignores the role is checked against its status', async () => {
  const paths: string[] = [];
  const statuses: Record<string, object> = {
    standby: { revision: 1, following: '2', replication: { state: 'Following' } },
    promoted: { revision: 9, replication: { state: 'Promoted' } },
  };
  const fetch: typeof globalThis.fetch = async (url) => {
    const { hostname, pathname } = new URL(new Request(url).url);
    paths.push(pathname);
    const body = pathname === '/v1/status' ? statuses[hostname] : { revision: 1, count: hostname.length };
    return Response.json(body, { headers: { 'cache-control': 'no-store', vary: 'Accept-Encoding' } });
  };
  const count = (hosts: string[], allowStandby = false) =>
    createClient({ endpoints: hosts.map((host) => `http://${host}`), fetch, allowStandby }).count();
  assert.equal(await count(['standby'], true), 'standby'.length);
  assert.deepEqual(paths, ['/v1/kv']);
  assert.equal(await count(['standby', 'promoted']), 'promoted'.length);
  await assert.rejects(count(['standby']), { code: 'follower', message: /allowStandby/ });
});

for (const kind of ['standby', 'fenced', 'replaced'] as const) {
  test(`a lease outlasts the refusals of a ${kind} cluster, and is lost at its deadline`, async (t) => {
    const time = mockTime(t);
    const pass = async (durationMs: number): Promise<void> => {
      for (let leftMs = durationMs; leftMs > 0; leftMs -= 50) {
        time.advance(50);
        await setImmediate();
      }
    };
    const { client, asked } = connect([['primary', kind, kind, kind, 'primary', kind]]);
    const { lost } = await client.holdLease(5);
    await pass(5_500);
    assert.equal(asked[4]?.kind, 'primary');
    assert.equal(lost.aborted, false);
    await pass(6_000);
    assert.match(lost.reason.message, /was not renewed in time/);
  });
}
