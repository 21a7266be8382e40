import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { clusterDomain } from './cluster-domain.ts';

test('the cluster domain is read from the resolver search list', async (t) => {
  const directory = createTestDirectory(t);
  const domainOf = (settings: string): Promise<string> => {
    const file = join(directory, 'resolv.conf');
    writeFileSync(file, settings);
    return clusterDomain(file);
  };
  const pod = 'search apps.svc.k8s.example svc.k8s.example k8s.example corp.example\nnameserver 10.96.0.10\n';
  assert.equal(await domainOf(pod), 'k8s.example');
  assert.equal(await domainOf('nameserver 10.96.0.10\nsearch svc.example.\n'), 'example');
  assert.equal(await domainOf('search corp.example\nnameserver 192.0.2.1\n'), 'cluster.local');
  assert.equal(await clusterDomain(join(directory, 'none')), 'cluster.local');
});
