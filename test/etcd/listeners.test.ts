/** Tests the listeners and access rules of `quorate etcd`, with etcdctl and plain HTTP requests. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { request as httpRequest, type IncomingHttpHeaders } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { type Program, start } from '../cli/testing/program.ts';
import { causedBy } from '../harness/caused-by.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { etcdctl } from './etcdctl.ts';

const ca = await makeCa('test CA');
/** With TLS 1.3, the client may see the closed connection before the alert. */
const TLS_REFUSED = causedBy(/alert|socket hang up|ECONNRESET|EPIPE/);
const NO_GRPC = /code = Unimplemented .* 404/;

/** The first name is also the common name. */
async function certificate(t: TestContext, ...names: string[]) {
  const paths = makeTlsPaths(t);
  await issue(ca, paths, names);
  const { certPath, keyPath, caPath } = paths;
  return {
    serverFlags: [`--cert-file=${certPath}`, `--key-file=${keyPath}`, `--trusted-ca-file=${caPath}`],
    etcdctlFlags: [`--cert=${certPath}`, `--key=${keyPath}`, `--cacert=${caPath}`],
    tls: { cert: readFileSync(certPath), key: readFileSync(keyPath), ca: ca.pem },
  };
}

function startAlone(directory: string, peerPort: number, flags: readonly string[]): Program {
  const peer = `http://127.0.0.1:${peerPort}`;
  const peerFlags = [
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=default=${peer}`,
  ];
  return start(['etcd', `--data-dir=${join(directory, 'data')}`, ...peerFlags, ...flags]);
}

function ready(member: Program): Promise<unknown> {
  return until('the member is ready', () => {
    assert.equal(member.child.exitCode, null, member.stderr);
    return member.stderr.includes('ready to serve client requests');
  });
}

type Response = { readonly status: number; readonly headers: IncomingHttpHeaders; readonly body: string };

function call(url: string, options: RequestOptions = {}, body?: object): Promise<Response> {
  return new Promise((resolve, reject) => {
    const send = url.startsWith('https') ? httpsRequest : httpRequest;
    const request = send(url, { agent: false, method: body === undefined ? 'GET' : 'POST', ...options }, (response) => {
      text(response).then(
        (all) => resolve({ status: response.statusCode!, headers: response.headers, body: all }),
        reject,
      );
    });
    if (body !== undefined) request.setHeader('Content-Type', 'application/json');
    request.on('error', (cause) => reject(new Error(`${url} failed`, { cause })));
    request.end(body && JSON.stringify(body));
  });
}

const statusOf = async (...args: Parameters<typeof call>): Promise<number> => (await call(...args)).status;

test('one member serves plaintext, TLS and Unix sockets, and its metrics URLs serve only probes', async (t) => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(4);
  const [plain, secure] = [`http://127.0.0.1:${port}`, `https://127.0.0.1:${port}`];
  const [metrics, secureMetrics] = [`http://127.0.0.1:${port + 1}`, `https://127.0.0.1:${port + 2}`];
  const [unix, unixs] = [`unix://${directory.path}/plain`, `unixs://${directory.path}/localhost`];
  const own = await certificate(t, 'localhost', '127.0.0.1');
  const flags = [
    `--listen-client-urls=${plain},${secure},${unix},${unixs}`,
    `--advertise-client-urls=${plain},${secure}`,
    `--listen-metrics-urls=${metrics},${secureMetrics}`,
    '--host-whitelist=127.0.0.1',
    '--cors=https://app.example',
    ...own.serverFlags,
  ];
  {
    await using killed = startAlone(directory.path, port + 3, flags);
    await ready(killed);
    await etcdctl(unix, 'put', 'k', 'v');
    killed.child.kill('SIGKILL');
  }
  assert.ok(existsSync(join(directory.path, 'plain')), 'the killed member left its socket file');
  await using member = startAlone(directory.path, port + 3, flags);
  await ready(member);

  for (const url of [plain, unix]) assert.equal(await etcdctl(url, 'get', 'k'), 'k\nv\n');
  for (const url of [secure, unixs]) assert.equal(await etcdctl(url, ...own.etcdctlFlags, 'get', 'k'), 'k\nv\n');
  const listed = JSON.parse(await etcdctl(plain, 'member', 'list', '-w', 'json'));
  assert.deepEqual(listed.members[0].clientURLs, [plain, secure]);

  for (const url of [secure, secureMetrics]) {
    assert.equal(await statusOf(`${url}/health`, own.tls), 200);
    await assert.rejects(call(`${url}/health`, { ca: ca.pem }), TLS_REFUSED, 'a CA makes certificates mandatory');
  }
  await assert.rejects(call(`${secureMetrics}/health`, (await certificate(t, '192.0.2.7')).tls), TLS_REFUSED);

  for (const url of [plain, metrics]) {
    assert.match((await call(`${url}/metrics`)).body, /^etcd_server_has_leader 1$|^quorate_/m);
    assert.equal(JSON.parse((await call(`${url}/health?serializable=true&exclude=NOSPACE`)).body).health, 'true');
    for (const path of ['/livez', '/readyz', '/readyz/linearizable_read', '/livez/serializable_read']) {
      assert.equal((await call(url + path)).body, 'ok\n', path);
    }
    assert.equal(
      (await call(`${url}/readyz?verbose&exclude=non_learner&exclude=data_corruption`)).body,
      '[+]serializable_read ok\n[+]linearizable_read ok\nok\n',
    );
  }
  for (const path of ['/prestop', '/v1/kv/k', '/v1/status', '/ui', '/readyz/unknown']) {
    assert.equal(await statusOf(metrics + path), 404, path);
  }
  assert.equal(await statusOf(`${metrics}/v3/kv/range`, {}, { key: 'aw==' }), 404);
  await assert.rejects(etcdctl(metrics, 'get', 'k'), NO_GRPC);

  const rebound = { headers: { host: 'other.example:2379' } };
  for (const path of ['/version', '/v1/kv/k']) assert.equal(await statusOf(plain + path, rebound), 421);
  assert.equal(await statusOf(`${secure}/version`, { ...own.tls, ...rebound, servername: 'localhost' }), 200);

  const from = async (origin: string, path: string, body: object) => {
    const { status, headers } = await call(plain + path, { headers: { origin } }, body);
    return [status, headers['access-control-allow-origin']];
  };
  assert.deepEqual(await from('https://app.example', '/v3/kv/put', { key: 'aw==' }), [200, 'https://app.example']);
  assert.deepEqual(await from('https://other.example', '/v3/kv/put', { key: 'aw==' }), [403, undefined]);
  assert.deepEqual(await from('https://app.example', '/v1/txn', {}), [403, undefined]);

  member.child.kill('SIGTERM');
  await member.ended;
  assert.ok(!existsSync(join(directory.path, 'plain')));
});

test('a certificate grants only the permissions of its user, and names a user only with --client-cert-auth', async (t) => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(3);
  const [grpc, http] = [`https://127.0.0.1:${port}`, `https://127.0.0.1:${port + 1}`];
  const [own, root, alice] = [
    await certificate(t, '127.0.0.1'),
    await certificate(t, 'root'),
    await certificate(t, 'alice'),
  ];
  const flags = [
    `--listen-client-urls=${grpc}`,
    `--advertise-client-urls=${grpc}`,
    `--listen-client-http-urls=${http}`,
    ...own.serverFlags,
  ];
  const statuses = (path: string) => Promise.all([root, alice, own].map(({ tls }) => statusOf(http + path, tls)));
  {
    await using member = startAlone(directory.path, port + 2, [...flags, '--client-cert-auth']);
    await ready(member);
    assert.equal(await statusOf(`${grpc}/version`, own.tls), 404);
    await assert.rejects(etcdctl(http, ...own.etcdctlFlags, 'get', 'k'), NO_GRPC);
    assert.deepEqual(await statuses('/v1/hash?revision=1'), [200, 200, 200]);
    for (const path of ['/v1/bootstrap', '/v1/join', '/v1/recover']) {
      assert.match((await call(http + path, root.tls, {})).body, /is disabled on a member that was started as etcd/);
    }

    for (const command of ['user add root --no-password', 'user add alice --no-password', 'auth enable']) {
      await etcdctl(grpc, ...own.etcdctlFlags, ...command.split(' '));
    }
    for (const path of ['/v1/hash?revision=1', '/v1/snapshot', '/v1/limits', '/v1/follow']) {
      assert.deepEqual(await statuses(path), [200, 403, 401], path);
    }
    for (const path of ['/v1/status', '/v1/cluster']) assert.deepEqual(await statuses(path), [200, 200, 401], path);
    assert.equal(await statusOf(`${http}/v1/events`, own.tls), 401);
    assert.deepEqual(await statuses('/readyz'), [200, 200, 200]);
    await etcdctl(grpc, ...root.etcdctlFlags, 'put', 'k', 'v');
    await assert.rejects(etcdctl(grpc, ...alice.etcdctlFlags, 'put', 'k', 'v'), /permission denied/);
    // As in etcd, the last of several common names counts.
    const nested = await certificate(t, 'root, CN=alice');
    await assert.rejects(etcdctl(grpc, ...nested.etcdctlFlags, 'put', 'k', 'v'), /permission denied/);
  }
  await using member = startAlone(directory.path, port + 2, flags);
  await ready(member);
  assert.deepEqual(await statuses('/v1/hash?revision=1'), [401, 401, 401]);
  await assert.rejects(etcdctl(grpc, ...root.etcdctlFlags, 'put', 'k', 'v'), /user name is empty/);
});

test('two members with generated certificates form a cluster through their second peer listeners', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(8);
  const url = (member: number, offset: number): string => `https://localhost:${port + 4 * member + offset}`;
  const clientUrls = (member: number): string[] => [url(member, 0), url(member, 0).replace('localhost', '127.0.0.1')];
  const startMember = (member: number): Program =>
    start([
      ...['etcd', `--name=m${member}`, `--data-dir=${directory.path}/m${member}`, '--auto-tls', '--peer-auto-tls'],
      `--listen-client-urls=${url(member, 0)}`,
      `--advertise-client-urls=${clientUrls(member).join(',')}`,
      `--listen-metrics-urls=http://127.0.0.1:${port + 4 * member + 1}`,
      `--listen-peer-urls=${url(member, 2)},${url(member, 3)}`,
      `--initial-advertise-peer-urls=${url(member, 3)}`,
      `--initial-cluster=m0=${url(0, 3)},m1=${url(1, 3)}`,
    ]);
  await using first = startMember(0);
  const probes = `http://127.0.0.1:${port + 1}`;
  await until('the first member is live', async () => (await statusOf(`${probes}/livez`)) === 200, {
    retryOnError: true,
  });
  const waiting = await call(`${probes}/readyz`);
  assert.equal(waiting.status, 503);
  assert.match(waiting.body, /^\[-\]linearizable_read failed: /m);

  await using second = startMember(1);
  await Promise.all([ready(first), ready(second)]);
  await etcdctl(url(0, 0), '--insecure-skip-tls-verify', 'put', 'k', 'v');
  const trusting = `--cacert=${directory.path}/m1/fixtures/client/cert.pem`;
  assert.equal(await etcdctl(url(1, 0), trusting, 'get', 'k'), 'k\nv\n');
  const { members } = JSON.parse(await etcdctl(url(1, 0), trusting, 'member', 'list', '-w', 'json'));
  assert.deepEqual(
    members.flatMap(({ clientURLs }: { clientURLs: string[] }) => clientURLs).sort(),
    [...clientUrls(0), ...clientUrls(1)].sort(),
  );
});
