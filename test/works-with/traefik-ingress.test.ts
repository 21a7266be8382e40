// @test {"releaseOnly": true}

/** Tests the Ingress example: Traefik reads it from a fake API server and routes clients to a member. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { Etcd3 } from 'etcd3';
import { parseAllDocuments } from 'yaml';
import { raftClusterSpec } from '../../operator/api/spec.ts';
import { issueCa, issueCertificate } from '../../operator/certificates/issue.ts';
import type { KubeObject } from '../../operator/kube/types.ts';
import { clientService } from '../../operator/resources/services.ts';
import { clusterOf, desired } from '../../operator/resources/testing/specs.ts';
import { endProcess } from '../harness/end-process.ts';
import { freePorts } from '../harness/free-ports.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { installedTraefik } from './traefik-program.ts';

const HOST = 'store.example.com';
const namespace = 'default';
const kinds: Readonly<Record<string, string>> = {
  endpointslices: 'EndpointSlice',
  ingressclasses: 'IngressClass',
  ingresses: 'Ingress',
  nodes: 'Node',
  secrets: 'Secret',
  services: 'Service',
};

test("the example's Ingress routes gRPC and HTTP", async (t) => {
  const program = await installedTraefik();
  const validity = { nowMs: Date.now(), lifetimeMs: 3_600_000 };
  const authority = await issueCa('test', validity);
  const { certificatePem, keyPem } = await issueCertificate(authority, [HOST], validity);
  const port = await freePorts(1);
  const members = await LocalCluster.form(1);
  t.after(() => members.remove());
  const api = await startApiServer(t, [
    ...exampleObjects(),
    { kind: 'IngressClass', metadata: { name: 'traefik' }, spec: { controller: 'traefik.io/ingress-controller' } },
    {
      kind: 'Secret',
      metadata: { name: 'store-example-com', namespace },
      type: 'kubernetes.io/tls',
      data: { 'tls.crt': base64(certificatePem), 'tls.key': base64(keyPem) },
    },
    {
      kind: 'EndpointSlice',
      metadata: { name: 'store-1', namespace, labels: { 'kubernetes.io/service-name': 'store' } },
      addressType: 'IPv4',
      ports: [{ name: 'client', port: members.members[0]!.port, protocol: 'TCP' }],
      endpoints: [{ addresses: ['127.0.0.1'], conditions: { ready: true } }],
    },
  ] as readonly KubeObject[]);

  const proxy = spawn(
    program,
    [
      `--entryPoints.websecure.address=127.0.0.1:${port}`,
      '--entryPoints.websecure.transport.respondingTimeouts.readTimeout=0',
      `--providers.kubernetesingress.endpoint=${api}`,
      '--providers.kubernetesingress.token=any',
      '--global.checkNewVersion=false',
      '--global.sendAnonymousUsage=false',
      '--log.level=ERROR',
    ],
    // Use an empty environment, so that Traefik does not discover a real Kubernetes cluster.
    { stdio: ['ignore', 'inherit', 'inherit'], env: {} },
  );
  t.after(() => endProcess(proxy));

  const status = await until('the route', () => ask(port, '/v1/status', authority.certificatePem).catch(() => null));
  assert.equal((JSON.parse(status) as { state: string }).state, 'Member');

  const etcd = new Etcd3({
    hosts: `https://127.0.0.1:${port}`,
    credentials: { rootCertificate: Buffer.from(authority.certificatePem) },
    grpcOptions: { 'grpc.ssl_target_name_override': HOST, 'grpc.default_authority': HOST },
  });
  const watcher = await etcd.watch().key('greeting').create();
  try {
    const change = once(watcher, 'put');
    await etcd.put('greeting').value('hello');
    assert.equal(await etcd.get('greeting').string(), 'hello');
    const [{ value }] = (await change) as [{ value: Buffer }];
    assert.equal(String(value), 'hello');
  } finally {
    // Unless it is canceled, a watch keeps reconnecting after its client is closed, and keeps this process alive.
    await watcher.cancel();
    etcd.close();
  }
});

/** The example's Ingress, and the Service that the operator creates for its RaftCluster. */
function exampleObjects(): readonly KubeObject[] {
  const file = new URL('../../examples/kubernetes/ingress.yaml', import.meta.url);
  const [ingress, cluster] = parseAllDocuments(readFileSync(file, 'utf8')).map((one) => one.toJS());
  const { metadata } = clusterOf();
  const service = clientService(
    {
      ...clusterOf(),
      metadata: { ...metadata, name: cluster.metadata.name, namespace },
      spec: raftClusterSpec.parse(cluster.spec),
    },
    desired,
  );
  return [{ ...ingress, metadata: { ...ingress.metadata, namespace } }, service];
}

/** Starts a minimal API server for Traefik that lists static objects. @returns its URL */
async function startApiServer(t: TestContext, objects: readonly KubeObject[]): Promise<string> {
  const server = createServer((asked, response) => {
    const { pathname, searchParams } = new URL(asked.url ?? '', 'http://localhost');
    const respond = (status: number, content: object): void => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(content));
    };
    if (pathname === '/version') return respond(200, { major: '1', minor: '34', gitVersion: 'v1.34.0' });
    const kind = kinds[pathname.split('/').at(-1)!];
    const refused = { kind: 'Status', apiVersion: 'v1', status: 'Failure' };
    if (kind === undefined) return respond(404, { ...refused, reason: 'NotFound', code: 404 });
    // Clients that prefer a streaming list then fall back to a regular list.
    if (searchParams.has('sendInitialEvents')) return respond(422, { ...refused, reason: 'Invalid', code: 422 });
    if (searchParams.has('watch')) {
      response.writeHead(200, { 'content-type': 'application/json' }).flushHeaders();
      return;
    }
    const apiVersion = pathname.startsWith('/api/') ? 'v1' : pathname.split('/').slice(2, 4).join('/');
    const items = objects.filter((object) => object.kind === kind);
    respond(200, { kind: `${kind}List`, apiVersion, metadata: { resourceVersion: '1' }, items });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** @throws if the response status is not 200 */
async function ask(port: number, path: string, ca: string): Promise<string> {
  const asked = request({ host: '127.0.0.1', port, path, ca, servername: HOST, headers: { host: HOST } }).end();
  const [response] = await once(asked, 'response');
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`${response.statusCode}: ${body}`);
  return body;
}

function base64(pem: string): string {
  return Buffer.from(pem).toString('base64');
}
