import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { routes } from '../routes.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';
import { errorTable } from './errors.ts';

/** The documentation's table of error codes, in Markdown. */
function errorTableMarkdown(): string {
  const rows = Object.entries(errorTable).map(
    ([code, { status, meaning }]) => `| ${status} | \`${code}\` | ${meaning} |`,
  );
  return ['| status | code | meaning |', '|---|---|---|', ...rows].join('\n');
}

test('the documented error table matches the code', () => {
  const page = readFileSync(path.join(import.meta.dirname, '../../../docs/reference/http-api.md'), 'utf8');
  assert.ok(
    page.includes(errorTableMarkdown()),
    `put this into docs/reference/http-api.md:\n\n${errorTableMarkdown()}`,
  );
});

test('every route is documented', () => {
  const page = readFileSync(path.join(import.meta.dirname, '../../../docs/reference/http-api.md'), 'utf8');
  for (const { path: route, methods } of routes) {
    const documented = route.replace(/:(\w+)/g, (_, name: string) => name.toUpperCase());
    const calls = route.startsWith('/ui/')
      ? [documented]
      : Object.keys(methods).map((method) => `${method} ${documented}`);
    for (const call of calls) assert.ok(page.includes(`\`${call}`), `docs/reference/http-api.md lacks ${call}`);
  }
});

for (const [code, { status }] of Object.entries(errorTable)) {
  test(`${code} is returned as HTTP ${status} with its details`, async (t) => {
    const { request, member } = await startTestApi(t);
    const detail = { leader: 2, leader_url: 'http://10.0.0.2:2379', revision: 5 };
    member.failure = new RequestError(code as keyof typeof errorTable, 'why and what to do', detail);
    const response = await request('/v1/kv/a');
    const passing = 'overloaded too_many_idempotency_keys rate_limited no_leader not_ready stopping'.split(' ');
    assert.equal(response.headers.get('retry-after'), passing.includes(code) ? '1' : null);
    assert.deepEqual(await errorOf(response), { status, code, message: 'why and what to do', ...detail });
  });
}

test('an unknown error code from a newer leader still gets a response', async (t) => {
  const { request, member } = await startTestApi(t);
  member.failure = new RequestError('of_the_next_release' as keyof typeof errorTable, 'why and what to do');
  const reply = { status: 500, code: 'of_the_next_release', message: 'why and what to do' };
  assert.deepEqual(await errorOf(await request('/v1/kv/a')), reply);
});

test('an internal error is logged with an ID, and the response reveals only that ID', async (t) => {
  const { request, member, logged, observed } = await startTestApi(t);
  member.failure = new Error('a secret detail');
  const { status, code, message } = await errorOf(await request('/v1/kv/a'));
  assert.deepEqual([status, code], [500, 'internal']);
  assert.doesNotMatch(message, /secret/);
  const [line] = logged;
  assert.equal(line?.event, 'api_request_failed');
  assert.ok(message.includes(String(line?.fields['error_id'])));
  assert.equal(line?.fields['err'], member.failure);
  assert.deepEqual(observed, ['GET /v1/kv/:key 500']);
});

test('a parked member returns parked for every call that needs its data', async (t) => {
  const { request, member } = await startTestApi(t);
  member.failure = new RequestError('parked', 'this member is parked (NoData): waits to be told');
  for (const [method, call] of [
    ['GET', '/v1/kv/a'],
    ['PUT', '/v1/kv/a'],
    ['DELETE', '/v1/kv/a'],
    ['GET', '/v1/kv'],
    ['DELETE', '/v1/kv?prefix=a'],
    ['GET', '/v1/watch?key=a'],
    ['GET', '/v1/leases'],
    ['GET', '/v1/leases/1'],
    ['GET', '/v1/snapshot'],
    ['GET', '/v1/cluster'],
    ['POST', '/v1/cluster/transfer-leader'],
  ]) {
    const error = await errorOf(await request(call!, { method: method! }));
    assert.deepEqual([error.status, error.code], [503, 'parked'], `${method} ${call}`);
  }
  for (const open of ['/livez', '/metrics', '/v1/status', '/version', '/ui']) {
    assert.equal((await request(open)).status, 200, open);
  }
});
