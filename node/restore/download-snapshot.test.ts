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

test('a password that the URL parser takes for a port appears in no error', async () => {
  await using directory = await temporaryDirectory();
  for (const delimiter of '#?/\\') {
    for (const status of [404, 503]) {
      const download = downloadSnapshot({
        source: `https://user:123${delimiter}x@backups.invalid/db`,
        downloadTo: join(directory.path, 'snapshot'),
        signal: AbortSignal.abort(), // skips the retries
        log: () => undefined,
        fetch: async () => new Response(null, { status }),
      });
      await assert.rejects(download, { message: /^(?!.*123).*percent-encode/ });
    }
  }
});

test('a connection error hides the host only if it may be part of a password', async () => {
  await using directory = await temporaryDirectory();
  for (const [source, cause, shown] of [
    ['https://user:my@Secret#x@backups.invalid/db', 'getaddrinfo ENOTFOUND secret', /ENOTFOUND \*\*\*$/],
    ['https://user:123#x@backups.invalid/db', 'connect ECONNREFUSED 127.0.0.1:123', /127.0.0.1:\*\*\*$/],
    ['https://user:my@Secret#x@backups.invalid/db', 'Host: secret. is not in the cert', /Host: \*\*\*\. is not/],
    ['https://user:123#x@backups.invalid/db', '(attempted address: user:123, timeout: 1234ms)', /:\*\*\*, .* 1234ms/],
    ['https://user:my@a.b+c#x@backups.invalid/db', 'getaddrinfo ENOTFOUND a.b+c', /ENOTFOUND \*\*\*$/],
    ['https://Secret#x@backups.invalid/db', 'getaddrinfo ENOTFOUND secret', /^(?!.*secret).*ENOTFOUND \*\*\*$/],
    ['https://minio.invalid:9000/db@2027', 'getaddrinfo ENOTFOUND minio.invalid', /ENOTFOUND minio.invalid$/],
    ['https://user:123@backups.invalid/db', 'getaddrinfo ENOTFOUND backups.invalid', /ENOTFOUND backups.invalid$/],
  ] as const) {
    const download = downloadSnapshot({
      source,
      downloadTo: join(directory.path, 'snapshot'),
      signal: AbortSignal.abort(), // skips the retries
      log: () => undefined,
      fetch: () => Promise.reject(new TypeError('fetch failed', { cause: new Error(cause) })),
    });
    await assert.rejects(download, { message: shown });
  }
});

test('the error has a cause if all addresses of the server fail', async () => {
  await using directory = await temporaryDirectory();
  const cause = new AggregateError([1, 2].map((host) => new Error(`connect ETIMEDOUT 127.0.0.${host}:443`)));
  const download = downloadSnapshot({
    source: 'https://backups.invalid/db',
    downloadTo: join(directory.path, 'snapshot'),
    signal: AbortSignal.abort(), // skips the retries
    log: () => undefined,
    fetch: () => Promise.reject(new TypeError('fetch failed', { cause })),
  });
  await assert.rejects(download, /db: connect ETIMEDOUT 127.0.0.1:443$/);
});
