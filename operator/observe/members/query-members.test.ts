import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { recordingMembers, statusOf } from '../../actions/testing/observed.ts';
import { issueCa, issueCertificate } from '../../certificates/issue.ts';
import { MemberConnections } from '../../members/connections.ts';
import { httpMembers } from '../../members/http-members.ts';
import { configurationOf, ledInstances } from '../testing/healthy.ts';
import { queryMember, readConfiguration } from './query-members.ts';

const validity = { nowMs: Date.now(), lifetimeMs: 3_600_000 };
const [ca, otherCa] = await Promise.all([issueCa('ours', validity), issueCa('other', validity)]);

async function issue(issuer = ca, host = '127.0.0.1', nowMs = validity.nowMs) {
  const { certificatePem, keyPem } = await issueCertificate(issuer, [host], { ...validity, nowMs });
  return { ca: ca.certificatePem, cert: certificatePem, key: keyPem };
}

/** Queries a real TLS server that fails every request. */
async function findTlsFailure(options: ServerOptions) {
  const server = createServer(options, (_, response) => response.writeHead(500).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const connections = new MemberConnections(() => '127.0.0.1');
  const send = connections.fetchFor('db', 'db-0', await issue());
  const members = httpMembers({
    peerServiceName: 'certificate',
    namespace: 'certificate',
    scheme: 'https',
    token: null,
    prestopKey: '',
    distanceMs: 30_000,
    fetch: (_, init) => send(`https://127.0.0.1:${(server.address() as AddressInfo).port}`, init),
  });
  const report = await queryMember(members, 'db-0', true);
  await connections.close();
  server.close();
  assert.equal(report.kind, 'Unreachable');
  return report.tlsFailure;
}

test('an untrusted, misnamed or expired certificate is a certificate failure', async () => {
  for (const options of await Promise.all([
    issue(otherCa),
    issue(ca, 'other'),
    issue(ca, '127.0.0.1', Date.UTC(2020, 0)),
  ]))
    assert.equal(await findTlsFailure(options), 'Certificate');
});

test("a member that rejects the operator's certificate closes the connection", async () => {
  assert.equal(await findTlsFailure({ ...(await issue()), ca: otherCa.certificatePem, requestCert: true }), 'Closed');
});

test('another error is no TLS failure, even if the host name contains "certificate"', async () => {
  assert.equal(await findTlsFailure(await issue()), undefined);
});

test('the health port is queried once after 200 ms of silence, and a late status still counts', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const query = async (silenceMs: number, kind: 'Responded' | 'Unreachable') => {
    const calls: unknown[][] = [];
    const status = Promise.withResolvers();
    const report = queryMember(recordingMembers(calls, { status: () => status.promise }), 'db-0');
    t.mock.timers.tick(silenceMs);
    const callsInSilence = calls.length;
    if (kind === 'Responded') status.resolve(statusOf('db-0', false));
    else status.reject(new Error('no response'));
    assert.equal((await report).kind, kind);
    t.mock.timers.tick(1000);
    return [callsInSilence, calls.length];
  };
  assert.deepEqual(await query(199, 'Responded'), [1, 1]);
  assert.deepEqual(await query(200, 'Responded'), [2, 2]);
  assert.deepEqual(await query(0, 'Unreachable'), [1, 2]);
  assert.deepEqual(await query(2000, 'Unreachable'), [2, 2]);
});

test('a configuration of another cluster is not used, although the members reported the right ID before', async () => {
  const ours = configurationOf(3);
  const read = async (response: object) =>
    (await readConfiguration(recordingMembers([], { cluster: () => response }), ledInstances(), ours.cluster_id))
      .configuration;
  assert.equal(await read(ours), ours);
  assert.equal(await read({ ...ours, cluster_id: 'another' }), null);
});
