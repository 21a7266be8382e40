import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupLocation } from '../api/backup-destination.ts';
import { destinationParts } from './backup-destination.ts';

test('bucket credentials come from the Secret and never appear in arguments', () => {
  const location = backupLocation.parse({
    destination: { s3: { bucket: 'mine', prefix: 'a/b', endpoint: 'http://minio:9000', credentialsSecretName: 'a' } },
    encryptionSecretName: 'keys',
  });
  const parts = destinationParts(location);
  assert.equal(parts.address, 's3://mine/a/b');
  assert.deepEqual(parts.storeArguments, ['--s3-endpoint=http://minio:9000']);
  assert.deepEqual(parts.keyArguments, ['--encryption-key-file=/etc/quorate/backup-keys/keys']);
  assert.deepEqual(
    parts.env.flatMap(({ valueFrom }) => valueFrom?.secretKeyRef ?? []),
    [
      { name: 'a', key: 'AWS_ACCESS_KEY_ID' },
      { name: 'a', key: 'AWS_SECRET_ACCESS_KEY' },
      { name: 'a', key: 'AWS_SESSION_TOKEN', optional: true },
    ],
  );
  assert.deepEqual(
    parts.mounts.map(({ name }) => name),
    parts.volumes.map(({ name }) => name),
  );
});

test('a volume destination is its root or a directory in it', () => {
  const root = destinationParts({ destination: { volume: { claimName: 'mine' } } });
  assert.equal(root.address, '/data/backups');
  assert.deepEqual([root.env, root.storeArguments, root.keyArguments], [[], [], []]);
  assert.equal(
    destinationParts({ destination: { volume: { claimName: 'mine', path: 'a/b' } } }).address,
    '/data/backups/a/b',
  );
});

test('without a Secret, no variable overrides authentication by service account', () => {
  const { env } = destinationParts(backupLocation.parse({ destination: { s3: { bucket: 'mine' } } }));
  assert.deepEqual(env, [{ name: 'AWS_REGION', value: 'us-east-1' }]);
});

test('an Azure destination passes the account, the address and any keys in its Secret', () => {
  const azure = { account: 'mine', container: 'backups', prefix: 'a/b', credentialsSecretName: 'key' };
  const { address, env, envFrom } = destinationParts(backupLocation.parse({ destination: { azure } }));
  assert.equal(address, 'azure://backups/a/b');
  assert.deepEqual(env, [{ name: 'AZURE_STORAGE_ACCOUNT', value: 'mine' }]);
  assert.deepEqual(envFrom, [{ secretRef: { name: 'key' } }], 'a Secret that is missing is an error, a key is not');
});
