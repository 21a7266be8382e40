// @test {"needs": ["python"], "releaseOnly": true}

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { pieces, testContract } from '../testing/contract.ts';
import { startMoto } from '../testing/moto.ts';
import { S3Destination } from './s3.ts';

const retryPolicy = { retryForMs: 0, onRetry: () => {} };
const names = Array.from({ length: 1001 }, (_, at) => `${at}`.padStart(4, '0'));
/** The number of objects that the test creates concurrently. The others already exist. */
const MADE = 40;

describe('S3', () => {
  let end: () => Promise<void>;
  before(async () => {
    end = await startMoto(
      'backups',
      names.slice(MADE).map((name) => `many/${name}`),
    );
  });
  after(() => end?.());

  let count = 0;
  testContract(
    async () => new S3Destination({ bucket: 'backups', prefix: `test-${++count}/`, endpoint: null, retryPolicy }),
  );

  test('lists a directory that spans several pages', async () => {
    const destination = new S3Destination({ bucket: 'backups', prefix: '', endpoint: null, retryPolicy });
    await Promise.all(names.slice(0, MADE).map((name) => destination.create(`many/${name}`, pieces())));
    assert.deepEqual(await destination.list('many'), names);
  });

  test('errors name the object and contain no credentials', async () => {
    const elsewhere = new S3Destination({ bucket: 'no-such-bucket', prefix: 'a/', endpoint: null, retryPolicy });
    await assert.rejects(elsewhere.list(''), {
      name: 'BackupError',
      message: 's3://no-such-bucket/a/: The specified bucket does not exist (NoSuchBucket): HTTP 404',
    });
    const nobody = new S3Destination({ bucket: 'backups', prefix: '', endpoint: 'http://127.0.0.1:1', retryPolicy });
    await assert.rejects(nobody.list(''), /^BackupError: s3:\/\/backups\/: .*ECONNREFUSED/);
  });
});
