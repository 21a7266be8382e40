// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { KubeConfig } from '@kubernetes/client-node';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { inClusterApiServer } from './in-cluster.ts';

test('a pod finds its API server, and uses a rotated token and CA immediately', async (t) => {
  const root = createTestDirectory(t);
  t.mock.property(process, 'env', { KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '443' });
  assert.throws(() => inClusterApiServer(root), /no service account mounted/);
  const directory = path.join(root, 'var/run/secrets/kubernetes.io/serviceaccount');
  await mkdir(directory, { recursive: true });
  const write = (name: string, content: string) => writeFile(path.join(directory, name), content);
  await Promise.all([write('token', 'one\n'), write('ca.crt', 'first'), write('namespace', 'quorate-system\n')]);
  const server = inClusterApiServer(root)!;
  assert.equal(server.url, 'https://[fd00::1]:443');
  assert.equal(server.namespace, 'quorate-system');
  assert.deepEqual(await server.credentials(false), { authorization: 'Bearer one' });
  const plain = new KubeConfig();
  plain.loadFromCluster(root);
  await plain.applyToHTTPSOptions({});

  await Promise.all([write('token', 'two'), write('ca.crt', 'second')]);
  assert.deepEqual(await server.credentials(false), { authorization: 'Bearer two' });
  assert.deepEqual(await server.tls(), { ca: Buffer.from('second'), allowPartialTrustChain: true });
  const headers = {};
  await plain.applyToHTTPSOptions({ headers });
  assert.deepEqual(headers, { Authorization: 'Bearer one\n' }, 'a KubeConfig that is reused keeps the old token');

  process.env['KUBERNETES_SERVICE_PORT'] = '8080';
  assert.equal(inClusterApiServer(root)?.url, 'https://[fd00::1]:8080');
});

test('there is no in-cluster API server outside a pod', (t) => {
  t.mock.property(process, 'env', {});
  assert.equal(inClusterApiServer(), null);
});
