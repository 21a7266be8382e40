/** Tests how long a login continues after the call that started it has given up. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createClient } from '../client.ts';
import { type Intercept, refusal, Scenario, type Sent, silence } from '../testing/scenario.ts';

/** Starts a call that gives up after a second, while its login hangs at the first of two members. */
async function abandonLogin(t: TestContext, atSecond: Intercept) {
  const scenario = await Scenario.start(t);
  const [first, second] = [`${scenario.api.url}/first`, `${scenario.api.url}/second`];
  const logins: string[] = [];
  const fetch: typeof globalThis.fetch = async (address, init = {}) => {
    const url = address as string;
    if (!url.includes('/authenticate'))
      return new Headers(init.headers).get('authorization') === 'Bearer new'
        ? new Response('1', { headers: { etag: '"2"' } })
        : refusal(401, 'unauthenticated');
    const isFirst = url.startsWith(first);
    logins.push(isFirst ? 'first' : 'second');
    return (isFirst ? silence : atSecond)({ init } as Sent, async () => Response.json({ token: 'new' }));
  };
  const client = createClient({ endpoints: [first, second], fetch, user: 'app', password: 'secret' });
  const get = () => scenario.finish(client.get('a', { timeoutMs: 1_000 }));
  await assert.rejects(get(), { code: 'unreachable' });
  await scenario.pass(5_000);
  return { scenario, logins, get };
}

test('the login passes a hung member, so that calls with a short timeout get a token', async (t) => {
  const { logins, get } = await abandonLogin(t, (_, send) => send());
  assert.deepEqual([(await get())?.value, logins], ['1', ['first', 'second']]);
});

test('the login ends once every member has failed', async (t) => {
  const { scenario, logins } = await abandonLogin(t, () => refusal(503, 'no_leader'));
  assert.deepEqual([logins, scenario.clock.nextTimerInMs], [['first', 'second'], Number.POSITIVE_INFINITY]);
});
