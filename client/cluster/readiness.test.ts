import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serveProbe } from '../../node/etcd/probes.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { createClient } from '../client.ts';
import { FakeMember } from '../testing/fake-member.ts';

const readiness = (url: string) => createClient({ endpoints: [url] }).readiness();

test('readiness reads the formats of both kinds of member', async (t) => {
  const { member, url } = await startTestApi(t);
  await using etcd = await FakeMember.start((response) => serveProbe(member, 60_000, response.req, response));
  for (const { ready, checks } of [await readiness(url), await readiness(etcd.url)])
    assert.ok(ready && checks.length > 1 && checks.every(({ ok }) => ok));

  t.mock.method(member, 'corruptMembers', () => [1]);
  const { ready, checks } = await readiness(etcd.url);
  assert.equal(ready, false);
  assert.deepEqual(
    checks.filter(({ ok }) => !ok),
    [{ name: 'data_corruption', ok: false, message: 'alarm activated: CORRUPT' }],
  );
});

test('readiness reports the status of a response that is not from a member', async () => {
  await using proxy = await FakeMember.start((response) => response.writeHead(502).end('<h1>Bad Gateway</h1>'));
  await assert.rejects(readiness(proxy.url), { code: 'invalid_answer', message: /HTTP 502/ });
});
