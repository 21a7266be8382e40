// @test {"suite": "integration"}

/** The documented quirks of S3-compatible stores and of special bucket configurations. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setProxyVariables, startRefusingProxy } from '../../../test/harness/http-proxy.ts';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { until } from '../../../test/harness/until.ts';
import { BackupError, PermanentError } from '../../error.ts';
import { openDestination } from '../open.ts';
import { contentOf, pieces } from '../testing/contract.ts';
import { useS3Store } from '../testing/credentials.ts';
import { type Fault, type Quirks, type S3Store, startS3Store } from '../testing/s3-store.ts';
import { ObjectExists, ObjectOffline, StoreUnavailable } from '../types.ts';
import { S3Destination } from './s3.ts';

const LARGE = Buffer.alloc(40_000_000, 'large');

async function open(quirks: Quirks, retryForMs = 0): Promise<{ store: S3Store; destination: S3Destination }> {
  const store = await startS3Store(quirks);
  useS3Store(store.url);
  const retryPolicy = { retryForMs, onRetry: () => {} };
  return { store, destination: new S3Destination({ bucket: 'b', prefix: 'p/', endpoint: null, retryPolicy }) };
}

test('sends a checksum with every part, as Object Lock requires', async () => {
  const { store, destination } = await open({
    fault: ({ operation, headers }) =>
      /^(?:PutObject|UploadPart)$/.test(operation) && headers['content-md5'] === undefined
        ? { status: 400, code: 'InvalidRequest' }
        : null,
  });
  await using _ = store;
  for (const [name, content] of [
    ['small', Buffer.from('small')],
    ['large', LARGE],
  ] as const) {
    await destination.create(name, pieces(content));
    assert.ok((await contentOf(destination, name)).equals(content));
  }
});

test('refused credentials are permanent, but a missing permission can be granted meanwhile', async () => {
  let fault: Fault = null;
  const { store, destination } = await open({ fault: () => fault });
  await using _ = store;
  for (const [status, code, isPermanent] of [
    [403, 'SignatureDoesNotMatch', true],
    [400, 'ExpiredToken', true],
    [401, 'Unauthorized', true],
    [403, 'AccessDenied', false],
  ] as const) {
    fault = { status, code };
    const isExpected = (error: unknown): boolean => error instanceof PermanentError === isPermanent;
    await assert.rejects(destination.create('a', pieces()), isExpected, code);
  }
});

test('recognizes an object in Glacier', async () => {
  const { store, destination } = await open({ fault: () => ({ status: 403, code: 'InvalidObjectState' }) });
  await using _ = store;
  await assert.rejects(contentOf(destination, 'old'), ObjectOffline);
});

test('a bucket name can have an underscore, as in Google Cloud Storage', async () => {
  await using _ = (await open({})).store;
  const destination = await openDestination('s3://my_bucket/p', { retryPolicy: { retryForMs: 0, onRetry: () => {} } });
  await destination.create('small', pieces(Buffer.from('small')));
  assert.deepEqual(await destination.list(''), ['small']);
});

test('removing a missing object succeeds even if the store responds with 404', async () => {
  const { store, destination } = await open({ missesWhatIsDeleted: true });
  await using _ = store;
  await destination.remove('nothing');
});

test('does not overwrite objects in a store without conditional writes', async () => {
  const { store, destination } = await open({
    fault: ({ headers }) => ('if-none-match' in headers ? { status: 501, code: 'NotImplemented' } : null),
  });
  await using _ = store;
  await destination.create('large', pieces(LARGE));
  await destination.create('small', pieces(Buffer.from('first')));
  await assert.rejects(destination.create('small', pieces(Buffer.from('second'))), ObjectExists);
  assert.equal((await contentOf(destination, 'small')).toString(), 'first');
});

test('does not overwrite objects in a store that ignores the condition of a write', async () => {
  const { store, destination } = await open({ ignoresWriteConditions: true });
  await using _ = store;
  await destination.create('a', pieces(Buffer.from('first')));
  for (const content of [Buffer.from('second'), LARGE])
    await assert.rejects(destination.create('a', pieces(content)), ObjectExists);
  assert.equal((await contentOf(destination, 'a')).toString(), 'first');
  const writes = store.calls.filter(({ operation }) => operation === 'PutObject');
  assert.deepEqual(
    writes.map(({ headers }) => headers['if-none-match']),
    ['*'],
  );
});

test('an endpoint in an AWS profile is a custom endpoint too', async (t) => {
  // If the SDK missed the profile, this proxy would keep its request from reaching Amazon.
  setProxyVariables(t, { HTTPS_PROXY: (await startRefusingProxy(t)).url });
  const { store, destination } = await open({ ignoresWriteConditions: true });
  await using _ = store;
  const file = join(createTestDirectory(t), 'config');
  writeFileSync(file, `[default]\nendpoint_url = ${store.url}\n`);
  for (const name of ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL', 'AWS_PROFILE']) delete process.env[name];
  process.env['AWS_CONFIG_FILE'] = file;
  t.after(() => delete process.env['AWS_CONFIG_FILE']);
  await destination.create('a', pieces());
  await assert.rejects(destination.create('a', pieces()), ObjectExists);
});

test('each attempt checks for the object, so a retry does not replace what another writer has created', async () => {
  const { store, destination } = await open(
    {
      ignoresWriteConditions: true,
      fault: ({ operation, body }) =>
        operation === 'PutObject' && body.toString() === 'late' ? { status: 409, code: 'Conflict' } : null,
    },
    60_000,
  );
  await using _ = store;
  const late = assert.rejects(destination.create('a', pieces(Buffer.from('late'))), ObjectExists);
  await until('the first attempt', () => store.calls.some(({ operation }) => operation === 'PutObject'));
  await destination.create('a', pieces(Buffer.from('first')));
  await late;
  assert.equal((await contentOf(destination, 'a')).toString(), 'first');
});

test('a retry that finds its own object succeeds without writing again', async () => {
  // The SDK makes three attempts of its own.
  const lost = once('lost', 'PutObject', 'PutObject', 'PutObject');
  const { store, destination } = await open({ ...lost, ignoresWriteConditions: true }, 60_000);
  await using _ = store;
  await destination.create('a', pieces(Buffer.from('small')));
  assert.equal(store.calls.at(-1)!.operation, 'HeadObject');
});

for (const status of [403, 501]) {
  test(`sends the conditional write if the store refuses HEAD with ${status}`, async () => {
    const { store, destination } = await open({
      fault: ({ operation }) => (operation === 'HeadObject' ? { status, code: '' } : null),
    });
    await using _ = store;
    await destination.create('a', pieces(Buffer.from('first')));
    await assert.rejects(destination.create('a', pieces(Buffer.from('second'))), BackupError);
    assert.equal((await contentOf(destination, 'a')).toString(), 'first');
  });
}

for (const [name, fault, message] of [
  ['HTTP 503', { status: 503, code: '' }, /^s3:\/\/b\/p\/a: the request failed \(ServiceUnavailable\): HTTP 503$/],
  ['a reset', 'lost', /ECONNRESET/],
] as const) {
  test(`creates objects, but overwrites none, if every HEAD fails with ${name}`, async () => {
    const { store, destination } = await open({
      ignoresWriteConditions: true,
      fault: ({ operation }) => (operation === 'HeadObject' ? fault : null),
    });
    await using _ = store;
    await destination.create('a-longer-name', pieces());
    await destination.create('a', pieces(Buffer.from('first')));
    await assert.rejects(destination.create('a', pieces(Buffer.from('second'))), { message });
    assert.equal((await contentOf(destination, 'a')).toString(), 'first');
  });
}

test('does not write while both HEAD and the listing fail temporarily', async () => {
  const { store, destination } = await open({
    fault: ({ operation }) => (operation === 'PutObject' ? null : { status: 503, code: 'SlowDown' }),
  });
  await using _ = store;
  await assert.rejects(destination.create('a', pieces()), (error) => {
    assert.ok(error instanceof StoreUnavailable);
    assert.equal(error.message, 's3://b/p/a: as documented (SlowDown): HTTP 503');
    return true;
  });
  assert.equal(store.objects.size, 0);
});

test('does not write if the store refuses both HEAD and the condition', async () => {
  const { store, destination } = await open({
    fault: ({ operation, headers }) => {
      if (operation === 'HeadObject') return { status: 403, code: '' };
      return 'if-none-match' in headers ? { status: 501, code: 'NotImplemented' } : null;
    },
  });
  await using _ = store;
  await Promise.all(['a', 'b'].map((name) => assert.rejects(destination.create(name, pieces()), /HTTP 403/)));
  assert.equal(store.objects.size, 0);
});

test('a listing ends at an empty continuation token', async () => {
  const { store, destination } = await open({ hasEmptyTokens: true });
  await using _ = store;
  await destination.create('a', pieces());
  assert.deepEqual(await destination.list(''), ['a']);
});

test('rejects a truncated listing', async () => {
  const { store, destination } = await open({ cutsLists: true });
  await using _ = store;
  await destination.create('a', pieces());
  await assert.rejects(destination.list(''), {
    message: /^s3:\/\/b\/p\/: the object store truncated the listing after 1 names/,
  });
});

/** Injects a fault into one request for each listed operation. */
function once(fault: Fault, ...operations: string[]): Quirks {
  return {
    fault: ({ operation }) => {
      const at = operations.indexOf(operation);
      if (at === -1) return null;
      operations.splice(at, 1);
      return fault;
    },
  };
}

test('recognizes its own object after a lost response', async () => {
  const { store, destination } = await open(once('lost', 'PutObject', 'CompleteMultipartUpload'));
  await using _ = store;
  await destination.create('small', pieces(Buffer.from('small')));
  await destination.create('large', pieces(LARGE));
  await assert.rejects(destination.create('small', pieces(Buffer.from('small'))), ObjectExists);
  await assert.rejects(destination.create('large', pieces(LARGE)), ObjectExists);
});

test('resumes a download after a broken connection', async () => {
  const { store, destination } = await open(once('cut', 'GetObject', 'GetObject'), 60_000);
  await using _ = store;
  await destination.create('large', pieces(LARGE));
  assert.ok((await contentOf(destination, 'large')).equals(LARGE));
  const ranges = store.calls.filter(({ operation }) => operation === 'GetObject').map(({ headers }) => headers.range);
  assert.equal(ranges.length, 3);
  assert.ok(ranges.slice(1).every((range) => range !== undefined && range !== 'bytes=0-'));
});

test('does not resume the download of a replaced object', async () => {
  const { store, destination } = await open(once('cut', 'GetObject'), 60_000);
  await using _ = store;
  await destination.create('a', pieces(LARGE));
  let isReplaced = false;
  const reading = (async () => {
    for await (const _ of destination.read('a')) {
      if (isReplaced) continue;
      isReplaced = true;
      await destination.remove('a');
      await destination.create('a', pieces(Buffer.alloc(LARGE.length)));
    }
  })();
  await assert.rejects(reading, { name: 'BackupError', message: 's3://b/p/a was replaced during the download' });
});

test('retries a part while the store is unavailable', async () => {
  const parts = Array.from({ length: 4 }, () => 'UploadPart');
  const { store, destination } = await open(once({ status: 500, code: 'InternalError' }, ...parts), 60_000);
  await using _ = store;
  await destination.create('large', pieces(LARGE));
  const created = store.calls.filter(({ operation }) => operation === 'CreateMultipartUpload');
  assert.equal(created.length, 1);
  assert.ok((await contentOf(destination, 'large')).equals(LARGE));
});

test('reports an early rejection of a large upload', async () => {
  const { store, destination } = await open({ refusesUnread: true });
  await using _ = store;
  await assert.rejects(
    destination.create('large', pieces(LARGE.subarray(0, 10_000_000))),
    /\(AccessDenied\): HTTP 403$/,
  );
});

test('without retries, an upload fails immediately and leaves nothing behind', async () => {
  const { store, destination } = await open({
    fault: ({ operation }) => (operation === 'UploadPart' ? { status: 503, code: 'ServiceUnavailable' } : null),
  });
  await using _ = store;
  await assert.rejects(destination.create('large', pieces(LARGE)), (error) => {
    assert.ok(error instanceof StoreUnavailable && error instanceof BackupError);
    assert.match(error.message, /^s3:\/\/b\/p\/large: as documented \(ServiceUnavailable\): HTTP 503$/);
    return true;
  });
  assert.equal(store.calls.at(-1)!.operation, 'AbortMultipartUpload');
});
