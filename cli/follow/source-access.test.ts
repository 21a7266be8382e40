/** Credentials from a directory, as when Kubernetes mounts a Secret. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import { sourceAccessOf } from './source-access.ts';

test('reads the files in the directory, and flags take precedence', async () => {
  await using directory = await temporaryDirectory();
  const sourceCredentials = directory.path;
  const nothing = { user: null, tokenFile: undefined, ca: undefined, cert: undefined, key: undefined };
  assert.deepEqual(await sourceAccessOf({ sourceCredentials }), nothing);

  const files = {
    username: 'root\n',
    password: 'secret\n',
    token: 't',
    'ca.crt': 'ca',
    'tls.crt': 'c',
    'tls.key': 'k',
  };
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory.path, name), content);
  const [token, ca, cert, key] = ['token', 'ca.crt', 'tls.crt', 'tls.key'].map((name) => join(directory.path, name));
  const user = { name: 'root', password: 'secret' };
  assert.deepEqual(await sourceAccessOf({ sourceCredentials }), { user, tokenFile: token, ca, cert, key });
  const typed = { sourceUser: { name: 'other', password: 'typed' }, sourceCa: 'own.crt' };
  const access = await sourceAccessOf({ sourceCredentials, ...typed });
  assert.deepEqual([access.user, access.ca], [typed.sourceUser, 'own.crt']);
});

test('rejects a missing directory, and a certificate without its key', async () => {
  await using directory = await temporaryDirectory();
  const sourceCredentials = join(directory.path, 'missing');
  await assert.rejects(sourceAccessOf({ sourceCredentials }), /^UserError: cannot read .*missing$/);
  await assert.rejects(
    sourceAccessOf({ sourceCert: 'own.crt' }),
    /--source-cert and --source-key must be used together/,
  );
});
