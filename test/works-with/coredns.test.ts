// @test {"releaseOnly": true}

/** Tests CoreDNS with its records in Quorate, as listed in docs/migration/compatible-software.md. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { endProcess } from '../harness/end-process.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { installed } from './conda-program.ts';

/** The UDP ports of 127.0.0.1 are in use, because `freePorts` binds them to reserve port numbers. */
const ADDRESS = '127.0.0.2';

test('CoreDNS serves the current records, also after a leader failure', async (t) => {
  const coredns = await installed({
    package: 'coredns',
    version: '1.8.4',
    program: 'coredns',
    sha256: 'c14c6f4a6aeabacd6fd5e4c29fd0047b008a87aa81bab68f952d202e0ba04ea7',
  });
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  const client = cluster.client();
  const record = (name: string, content: object) => client.put(`/skydns/test/shop/${name}`, JSON.stringify(content));
  await record('www', { host: '127.0.0.10' });
  await record('mail/a', { host: '127.0.0.11', port: 25 });
  await record('mail/b', { host: '127.0.0.12', port: 26 });

  const port = await freePorts(1);
  const leader = await cluster.leader();
  const endpoints = [leader, ...cluster.members.filter((member) => member !== leader)].map(({ url }) => url);
  const configuration = join(cluster.directory, 'Corefile');
  const corefile = `
    shop.test:${port} {
      bind ${ADDRESS}
      etcd {
        endpoint ${endpoints.join(' ')}
      }
    }`;
  await writeFile(configuration, corefile);
  const server = spawn(coredns, ['-conf', configuration], { stdio: 'ignore' });
  t.after(() => endProcess(server));
  const resolver = new Resolver();
  resolver.setServers([`${ADDRESS}:${port}`]);
  const address = (name: string) => resolver.resolve4(`${name}.shop.test`);

  await until('CoreDNS to answer', () => address('www').catch(() => null));
  assert.deepEqual(await address('www'), ['127.0.0.10']);
  const services = await resolver.resolveSrv('mail.shop.test');
  assert.deepEqual(new Set(services.map((service) => service.port)), new Set([25, 26]));
  await record('www', { host: '127.0.0.20' });
  assert.deepEqual(await address('www'), ['127.0.0.20']);
  await client.delete('/skydns/test/shop/mail/a');
  assert.deepEqual(await address('mail'), ['127.0.0.12']);

  await cluster.kill(leader);
  await record('www', { host: '127.0.0.30' });
  const found = await until('CoreDNS to take another member', () => address('www').catch(() => null));
  assert.deepEqual(found, ['127.0.0.30']);
  await client.delete('/skydns/test/shop/www');
  await assert.rejects(address('www'), { code: 'ENOTFOUND' });
});
