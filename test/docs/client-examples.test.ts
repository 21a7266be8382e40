// @test {"needs": []}

/** Runs the client README's examples that change or end a registration, a lock or a session, from their own text. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { createClient } from '../../client/index.ts';
import {
  type Asked,
  FakeMember,
  failure,
  hangUp,
  inTurn,
  json,
  type Responder,
} from '../../client/testing/fake-member.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { Program } from '../cli/testing/program.ts';
import { endProcess } from '../harness/end-process.ts';
import { until } from '../harness/until.ts';
import { root } from './console-lines.ts';

const readme = readFileSync(path.join(root, 'client/README.md'), 'utf8');
const blocks = [...readme.matchAll(/```ts\n(.*?)```/gs)].map(([, block]) => block!);

function startExample(t: TestContext, text: string, url: string): Program {
  const block = blocks.find((one) => one.includes(text)) ?? assert.fail(`no example has ${text}`);
  const preamble = `import { createClient } from 'quorate-client'; const client = createClient({ endpoints: ['${url}'] });`;
  const source = (preamble + block).replaceAll('quorate-client', import.meta.resolve('../../client/index.ts'));
  const program = new Program(`--import=${import.meta.resolve('./example-fetch.ts')}`, [
    '--input-type=module-typescript',
    '--eval',
    source,
  ]);
  t.after(() => endProcess(program.child));
  return program;
}

async function assertSucceeds(program: Program): Promise<void> {
  const { code, stderr } = await program.ended;
  assert.equal(code, 0, stderr);
}

/** Forwards requests to the member, but has no quorum for the revocation of a lease. */
function refusingRevocations(url: string): Responder {
  // Only a call with the default timeout has the time for a retry.
  const noLeader = failure(503, 'no_leader', { 'retry-after': '10' });
  const forward = async ({ method, path: route, query, body }: Asked): Promise<Responder> => {
    try {
      const forwarded = await fetch(`${url}${route}?${query}`, { method, body: body || null });
      return json(forwarded.status, await forwarded.json());
    } catch {
      // The test can close the member while a request that the program has canceled is still in transit.
      return hangUp;
    }
  };
  return (response, asked) => {
    if (asked.method === 'DELETE') noLeader(response, asked);
    else if (asked.path !== '/v1/watch') void forward(asked).then((respond) => respond(response, asked));
  };
}

test('the registered service stops cleanly without a quorum, and does not wait for the default timeout', async (t) => {
  await using proxy = await FakeMember.start(refusingRevocations((await startTestApi(t)).url));
  const service = startExample(t, 'register(', proxy.url);
  await until(() => proxy.asked.some((asked) => asked.path === '/v1/watch'));
  service.child.kill('SIGTERM');
  await assertSucceeds(service);
  assert.match(service.stderr, /no_leader/);
  assert.equal(proxy.asked.filter(({ method }) => method === 'DELETE').length, 1);
});

test('the lock example ends cleanly if it cannot unlock', async (t) => {
  await using proxy = await FakeMember.start(refusingRevocations((await startTestApi(t)).url));
  await assertSucceeds(startExample(t, 'tryLock', proxy.url));
  assert.equal(proxy.asked.filter(({ method }) => method === 'DELETE').length, 2);
});

test('the draining example keeps the address and the lease, and creates no key', async (t) => {
  const { url } = await startTestApi(t);
  const client = createClient({ endpoints: [url] });
  const readInstance = async () => (await client.pages({ prefix: 'services/' }).next()).value!.items[0];
  await assertSucceeds(startExample(t, "'draining'", url));
  assert.equal(await client.count(), 0);

  startExample(t, 'register(', url);
  await until(readInstance);
  await assertSucceeds(startExample(t, "'draining'", url));
  const { value, lease } = (await readInstance())!;
  assert.deepEqual(JSON.parse(value), { address: '10.0.0.7:8080', state: 'draining' });
  assert.notEqual(lease, null);
});

test('the session example renews the lease, and handles one that has just expired', async (t) => {
  const session: Responder = (response) => response.writeHead(200, { 'x-quorate-lease': '7' }).end('ada');
  for (const [renewal, output] of [
    [json(200, { ttl_seconds: 60 }), ''],
    [failure(404, 'lease_not_found'), 'the session has just expired\n'],
  ] as const) {
    await using member = await FakeMember.start(inTurn(session, renewal));
    const program = startExample(t, 'keepAlive(', member.url);
    await assertSucceeds(program);
    assert.deepEqual([member.asked[1]?.path, program.stdout], ['/v1/leases/7/keepalive', output]);
  }
});
