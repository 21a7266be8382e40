import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import { downloadSnapshot } from './download-snapshot.ts';

test('credentials in the URL are sent as basic authentication, and appear in no error', async (t) => {
  const server = createServer(({ headers }, response) =>
    response.writeHead(headers.authorization === `Basic ${btoa('me:s3cret/@')}` ? 200 : 401).end('snapshot'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  await using directory = await temporaryDirectory();
  const downloadTo = join(directory.path, 'snapshot');
  const download = (start: string): Promise<void> => {
    const source = `${start}@127.0.0.1:${(server.address() as AddressInfo).port}/a?signature=s3cret`;
    return downloadSnapshot({ source, downloadTo, signal: t.signal, log: () => undefined });
  };
  await download('http://me:s3cret%2F%40');
  assert.equal(await readFile(downloadTo, 'utf8'), 'snapshot');
  for (const start of ['http://me:s3cret%', 'HTTP://me:s3cret', 'http://me:s3cret/', 'ftp://me:s3cret'])
    await assert.rejects(download(start), { code: 'invalid_request', message: /^(?!.*s3cret)/ });
});

/** The error message of a download whose only attempt ends as `fetch` does. */
async function failWith(source: string, fetch: () => Promise<Response>): Promise<string> {
  await using directory = await temporaryDirectory();
  const downloadTo = join(directory.path, 'snapshot');
  const signal = AbortSignal.abort(); // skips the retries
  return await downloadSnapshot({ source, downloadTo, signal, log: () => undefined, fetch }).then(
    () => assert.fail('the download succeeded'),
    ({ message }: Error) => message,
  );
}

const rejectWith = (cause: Error) => () => Promise.reject(new TypeError('fetch failed', { cause }));
const errorWith = (code: string, message: string): Error => Object.assign(new Error(message), { code });

/** In most of these, the URL parser takes a part of the password for the host, the port or the path. */
const SOURCES = [
  ...['#', '?', '/', '\\'].map((delimiter) => `https://user:123${delimiter}x@backups.invalid/db`),
  'https://user:my@Secret#x@backups.invalid/db',
  'https://user:my@a.b+c#x@backups.invalid/db',
  'https://Secret#x@backups.invalid/db',
  'https://minio.invalid:9000/db@2027',
  'https://user:123@backups.invalid/db',
];

test("a refusal is reported by its status, without the source or the server's text", async () => {
  for (const source of SOURCES) {
    for (const [status, message] of [
      [404, "the snapshot URL returned HTTP 404 (check the URL's path)"],
      [503, "cannot fetch the snapshot: HTTP 503 (check the URL, and the server's log)"],
    ] as const)
      assert.equal(await failWith(source, async () => new Response(null, { status, statusText: source })), message);
  }
});

test('a connection error is reported by its code, without the source or the message', async () => {
  const addressAdvice = "check the URL's host and port, and percent-encode special characters in a password";
  for (const source of SOURCES) {
    const { host } = new URL(source);
    for (const [cause, shown] of [
      [errorWith('ENOTFOUND', `getaddrinfo ENOTFOUND ${host}`), `ENOTFOUND (${addressAdvice})`],
      [errorWith('ECONNREFUSED', `connect ECONNREFUSED ${host}`), `ECONNREFUSED (${addressAdvice})`],
      [
        errorWith('UND_ERR_CONNECT_TIMEOUT', `(attempted address: ${host})`),
        `UND_ERR_CONNECT_TIMEOUT (${addressAdvice})`,
      ],
      [
        errorWith('ERR_TLS_CERT_ALTNAME_INVALID', `Host: ${host}. is not in the cert's altnames`),
        "ERR_TLS_CERT_ALTNAME_INVALID (check the URL's scheme, and the server's certificate)",
      ],
      [new Error(`cannot request ${source}`), `the request failed (${addressAdvice})`],
    ] as const)
      assert.equal(await failWith(source, rejectWith(cause)), `cannot fetch the snapshot: ${shown}`);
  }
});

test('the error has a cause if all addresses of the server fail', async () => {
  const cause = new AggregateError([1, 2].map((host) => errorWith('ETIMEDOUT', `connect ETIMEDOUT 127.0.0.${host}`)));
  assert.match(await failWith('https://backups.invalid/db', rejectWith(cause)), /: ETIMEDOUT \(check /);
});

test('a redirect loop is explained, although its error has no code', async (t) => {
  const server = createServer((_, response) => response.writeHead(302, { location: '/' }).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  assert.match(await failWith(url, () => fetch(url)), /: too many redirects /);
});
