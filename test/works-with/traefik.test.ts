// @test {"releaseOnly": true}

/** Tests Traefik with its routes in Quorate, as listed in docs/migration/compatible-software.md. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { endProcess } from '../harness/end-process.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { installedTraefik } from './traefik-program.ts';

test('Traefik applies route changes, also after a store outage', async (t) => {
  const traefik = await installedTraefik();
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const [member] = cluster.members;
  const client = cluster.client();
  const [blue, green] = [await startService(t, 'blue'), await startService(t, 'green')];
  const lead = (url: string) => client.put('traefik/http/services/shop/loadBalancer/servers/0/url', url);
  await lead(blue);
  await client.put('traefik/http/routers/shop/service', 'shop');
  await client.put('traefik/http/routers/shop/rule', 'PathPrefix(`/shop`)');

  const port = await freePorts(1);
  const proxy = spawn(
    traefik,
    [
      `--entryPoints.web.address=127.0.0.1:${port}`,
      `--providers.etcd.endpoints=127.0.0.1:${member!.port}`,
      '--providers.etcd.rootKey=traefik',
      '--global.checkNewVersion=false',
      '--global.sendAnonymousUsage=false',
      '--log.level=ERROR',
    ],
    { stdio: 'ignore' },
  );
  t.after(() => endProcess(proxy));
  const leadsTo = (name: string) =>
    until(`the route to ${name}`, async () => {
      const reply = await fetch(`http://127.0.0.1:${port}/shop`).catch(() => null);
      return (await reply?.text()) === name ? true : null;
    });
  await leadsTo('blue');
  await lead(green);
  await leadsTo('green');

  await cluster.kill(member!);
  assert.equal(await (await fetch(`http://127.0.0.1:${port}/shop`)).text(), 'green');
  cluster.restart(member!);
  await cluster.leader();
  await lead(blue);
  await leadsTo('blue');
});

/** Starts a service that responds with its name. @returns its URL */
async function startService(t: TestContext, name: string): Promise<string> {
  const server = createServer((_request, response) => response.end(name));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
