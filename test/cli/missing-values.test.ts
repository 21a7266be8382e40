/** An empty or undefined argument never means "all keys" or "no condition": in the CLI, the client and `/v1`. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { type Client, createClient } from '../../client/client.ts';
import { collection } from '../../client/collections/collection.ts';
import type { QuorateError } from '../../client/errors.ts';
import { compare, operation } from '../../client/keys/transaction.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';

const missing = undefined as never;
const overwrite = operation.put('a', 'new');
const anything = { '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) } } as const;

/** The commands that read standard input, which is an empty pipe. arguments.test.ts has the others. */
const REFUSED_COMMANDS = ['put a', 'put a - </dev/null', 'txn', 'import - --prune --to-prefix a --yes'];

const REFUSED_CALLS: readonly ((client: Client) => Promise<unknown>)[] = [
  ...['', missing].flatMap((key) => [
    (client: Client) => client.get(key),
    (client: Client) => client.put(key, 'new'),
    (client: Client) => client.update(key, () => 'new'),
    (client: Client) => client.delete(key),
    (client: Client) => client.deletePrefix(key),
    (client: Client) => client.history(key).next(),
    (client: Client) => client.watch({ key }).start(),
    (client: Client) => client.follow({ key }).next(),
    (client: Client) => client.setLimit(key, { keys: 1 }),
    (client: Client) => client.txn({ then: [operation.delete(key, { prefix: true })] }),
    (client: Client) => client.txn({ then: [{ txn: { else: [{ delete: { key, prefix: true } }] } }] }),
    (client: Client) => client.txn({ then: [{ delete: { key, range_end: 'z' } }] }),
    (client: Client) => client.txn({ if: [compare.absent(key)], then: [overwrite] }),
  ]),
  ...['' as never, missing].flatMap((ifRevision) => [
    (client: Client) => client.put('a', 'new', { ifRevision }),
    (client: Client) => client.put('a', 'new', { ifRevision, ifAbsent: false }),
    (client: Client) => client.put('a', 'new', { ifRevision, ttlSeconds: 60 }),
    (client: Client) => client.delete('a', { ifRevision }),
    (client: Client) => collection(client, 'c/', anything).put('a', 1, { ifRevision }),
    (client: Client) => client.txn({ if: [compare.modRevision('a', '=', ifRevision)], then: [overwrite] }),
    (client: Client) => client.txn({ if: [{ key: 'a', mod_revision: ifRevision }], then: [overwrite] }),
    (client: Client) => client.txn({ if: ifRevision, then: [overwrite] }),
    (client: Client) => client.txn({ then: [{ txn: { if: ifRevision, then: [overwrite] } }] }),
  ]),
  (client) => client.put('a', missing),
  (client) => client.deletePrefix(new Uint8Array()),
  (client) => client.range({ prefix: missing }).next(),
  (client) => client.pages({ prefix: missing, from: undefined, to: undefined }).next(),
  (client) => client.count({ prefix: missing }),
  (client) => client.count({ to: '' }),
  (client) => client.watch({ prefix: missing }).start(),
  (client) => client.follow({ prefix: missing }).next(),
  // @ts-expect-error The types reject it too.
  (client) => client.count({ prefix: undefined }),
  // @ts-expect-error
  (client) => client.put('a', 'new', { ifRevision: undefined }),
  // @ts-expect-error
  (client) => client.watch({ key: 'a', prefix: 'b' }).start(),
  // @ts-expect-error
  (client) => client.follow({ key: 'a', prefix: 'b' }).next(),
];

const REFUSED_REQUESTS: readonly (readonly [request: string, init?: RequestInit])[] = [
  ...[
    '',
    'prefix=',
    'prefix_base64=',
    'from=',
    'to=',
    'key=',
    'all=',
    'prefix=&all=',
    'prefix=&from=a',
    'from=&to=z',
  ].map((query) => [`DELETE /v1/kv?${query}`] as const),
  ['DELETE /v1/kv/'],
  ['PUT /v1/kv/a?lease='],
  ['GET /v1/kv/a?revision='],
  ['GET /v1/kv?cursor='],
  ['GET /v1/watch'],
  ['GET /v1/watch?key=a&start_revision='],
  ...['if-match', 'if-none-match'].flatMap((name) =>
    ['PUT /v1/kv/a', 'DELETE /v1/kv/a'].flatMap((line) =>
      ['', '""', '"*"'].map((value) => [line, { headers: { [name]: value } }] as const),
    ),
  ),
  ...[
    { then: [{ delete: { key_base64: '', prefix: true } }] },
    { then: [{ delete: { key: 'a', range_end: '' } }] },
    { then: [{ put: { key: 'a' } }] },
    { if: null, then: [overwrite] },
    { if: [{ key: 'a' }], then: [overwrite] },
  ].map((body) => ['POST /v1/txn', { body: JSON.stringify(body) }] as const),
];

async function start(t: TestContext) {
  const { url } = await startTestApi(t);
  const client = createClient({ endpoints: [url] });
  const { revision } = await client.txn({ then: [operation.put('a', '1'), operation.put('b', '2')] });
  const quorate = (line: string) =>
    promisify(execFile)('sh', ['-c', `: | "$0" "$1" --endpoints=${url} --timeout=1m ${line}`, process.execPath, CLI]);
  return { url, client, revision, quorate };
}

test('a missing value is refused, and changes nothing', async (t) => {
  const { url, client, revision, quorate } = await start(t);
  for (const line of REFUSED_COMMANDS)
    await assert.rejects(quorate(line), { stderr: /^quorate: .*\n(\(use --help for usage\)\n)?$/ }, line);
  for (const call of REFUSED_CALLS)
    await assert.rejects(
      async () => call(client),
      ({ code }: QuorateError) => code === 'invalid_request',
      String(call),
    );
  for (const [request, init] of REFUSED_REQUESTS) {
    const [method, path] = request.split(' ') as [string, string];
    const response = await fetch(url + path, { method, ...init });
    assert.equal(response.status, 400, `${request} ${JSON.stringify(init)}: ${await response.text()}`);
  }
  assert.equal((await client.pages().next()).value?.revision, revision);
  assert.deepEqual(await client.leases(), []);
});

test('a program can still ask for all keys, an empty value or a missing key', async (t) => {
  const { client, quorate } = await start(t);
  const ranges = [
    {},
    { prefix: '' },
    { from: undefined },
    { prefix: missing, from: 'a' },
    { prefix: missing, to: 'z' },
  ];
  for (const range of ranges) assert.equal(await client.count(range), 2);
  const isFull = { key: '', prefix: true, exists: true };
  assert.ok((await client.txn({ if: [isFull], then: [operation.get('', { prefix: true })] })).succeeded);

  await using followed = client.follow({ key: 'a', prefix: undefined });
  assert.equal((await followed.next()).value?.value, '1');

  await client.put('c', '3', { ifRevision: missing, ifAbsent: true });
  await assert.rejects(client.put('c', '4', { ifRevision: missing, ifAbsent: true }), { code: 'precondition_failed' });

  const file = join(createTestDirectory(t), 'empty');
  writeFileSync(file, '');
  await quorate(`put a <'${file}'`);
  await quorate("put b ''");
  assert.match((await quorate('del --all --prev')).stdout, /^deleted 3 at revision \d+\na\t\nb\t\nc\t3\n$/);
});
