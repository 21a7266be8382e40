import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { OutgoingHttpHeaders } from 'node:http2';
import test, { type TestContext } from 'node:test';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { testAdmission } from '../../admission/testing/test-admission.ts';
import { startTestApi, type TestApiOptions } from '../../http-api/testing/start-test-api.ts';
import { Http2Server, http2Limits } from '../../http2/server.ts';
import { testMover } from '../../http2/testing/test-mover.ts';
import { issue, makeCa, makeTlsPaths } from '../../transport/testing/certificates.ts';
import { ReloadingTls } from '../../transport/tls/tls.ts';
import { GrpcClient } from '../testing/grpc-client.ts';
import type { Call } from './call.ts';
import { unary } from './method.ts';
import { GrpcServer } from './server.ts';
import { Code, GrpcError } from './status.ts';

const types = ['etcdserverpb.StatusRequest', 'etcdserverpb.StatusResponse'] as const;

/** Starts a server with one method, `/Look`, which passes its call to the test. */
async function startLooking(t: TestContext, look: (call: Call) => Promise<void>, options: TestApiOptions = {}) {
  const nothing = (): null => null;
  const observed: [path: string, code: number, seconds: number][] = [];
  const admission = testAdmission();
  const service = new GrpcServer({
    admission,
    methods: { '/Look': unary(nothing, nothing, (_request, call) => look(call).then(nothing)) },
    limits: {
      maxMessageBytes: 1000,
      maxCalls: 10,
      maxTimeoutMs: 5000,
    },
    before: () => {},
    observe: (...what) => void observed.push(what),
    errorOf: (error) => (error instanceof GrpcError ? error : new GrpcError(Code.Unknown, String(error))),
    stopped: new GrpcError(Code.Unavailable, 'stopped'),
    outlastsClose: () => false,
    tooMany: new GrpcError(Code.ResourceExhausted, 'too many'),
    overloaded: new GrpcError(Code.Unavailable, 'too many'),
  });
  const http2 = (): Http2Server => new Http2Server({ service, admission, mover: testMover(), limits: http2Limits });
  const { url } = await startTestApi(t, { ...options, http2 });
  return {
    url,
    observed,
    ask: async (tls: object = {}, headers: OutgoingHttpHeaders = {}) =>
      (await GrpcClient.connect(t, url, tls)).outcome('/Look', types, {}, headers),
  };
}

test('a call exposes its metadata', async (t) => {
  const seen: unknown[] = [];
  const { ask } = await startLooking(t, async (call) => {
    seen.push(call.metadata('token'), call.metadata('absent'), call.metadata('twice'));
  });
  await ask({}, { token: 'secret', twice: ['a', 'b'] });
  assert.deepEqual(seen, ['secret', undefined, 'a, b']);
});

test('a call is aborted at its deadline and when the client disconnects', async (t) => {
  const begun: Call[] = [];
  const reasons: string[] = [];
  const { ask, url } = await startLooking(t, async (call) => {
    begun.push(call);
    await new Promise<void>((done) => {
      call.signal.addEventListener('abort', () => done());
    });
    reasons.push((call.signal.reason as Error).message);
    throw call.signal.reason;
  });
  const late = await ask({}, { 'grpc-timeout': '50m' });
  assert.equal(late.code, Code.DeadlineExceeded);
  const client = await GrpcClient.connect(t, url);
  client.open('/Look', types).send({});
  await spinUntil(() => begun.length >= 2);
  client.session.destroy();
  await spinUntil(() => reasons.length >= 2);
  assert.deepEqual(reasons, ['context deadline exceeded', 'context canceled']);
});

test('a deadline of 25 days does not expire at once', async (t) => {
  const { ask } = await startLooking(t, async ({ signal }) => {
    // An overflowing timer has a delay of 1 ms, so it would fire before this one.
    await new Promise((resolve) => setTimeout(resolve, 1));
    signal.throwIfAborted();
  });
  assert.equal((await ask({}, { 'grpc-timeout': '600H' })).code, Code.Ok);
});

test('a call exposes the name of a trusted client certificate, or why the certificate was rejected', async (t) => {
  const issuingCa = await makeCa('clients');
  const paths = { server: makeTlsPaths(t), client: makeTlsPaths(t), foreign: makeTlsPaths(t) };
  await issue(issuingCa, paths.server, ['127.0.0.1']);
  await issue(issuingCa, paths.client, ['alice']);
  await issue(await makeCa('strangers'), paths.foreign, ['alice']);
  const log = () => undefined;
  const names: (string | null)[] = [];
  const refusals: (string | null)[] = [];
  const look = async (call: Call): Promise<void> => {
    names.push(call.certificateName);
    refusals.push(call.certificateRefusal);
  };
  const { ask } = await startLooking(t, look, {
    tls: { files: new ReloadingTls(paths.server, log), clientCertificates: 'Request' },
  });
  const ca = issuingCa.pem;
  const of = ({ certPath, keyPath }: { certPath: string; keyPath: string }) => ({
    ca,
    cert: readFileSync(certPath),
    key: readFileSync(keyPath),
  });
  for (const tls of [{ ca }, of(paths.client), of(paths.foreign)]) assert.equal((await ask(tls)).code, Code.Ok);
  assert.deepEqual(names, [null, 'alice', null]);
  assert.deepEqual(refusals, [null, null, 'UNABLE_TO_VERIFY_LEAF_SIGNATURE']);
});

test('the observer gets the status code and duration of every call', async (t) => {
  const { ask, observed } = await startLooking(t, async (call) => {
    if (call.metadata('fail') !== undefined) throw new GrpcError(Code.NotFound, 'nothing');
    await new Promise((resolve) => setTimeout(resolve, 20));
  });
  const tookSeconds: number[] = [];
  for (const metadata of [{}, { fail: 'yes' }]) {
    const startedMs = performance.now();
    await ask({}, metadata);
    tookSeconds.push((performance.now() - startedMs) / 1000);
  }
  assert.deepEqual(
    observed.map(([path, code]) => [path, code]),
    [
      ['/Look', Code.Ok],
      ['/Look', Code.NotFound],
    ],
  );
  const [[, , ok], [, , failed]] = observed as [(typeof observed)[0], (typeof observed)[0]];
  assert.ok(ok > 0.015 && ok <= tookSeconds[0]!, `${ok} s of ${tookSeconds[0]}`);
  assert.ok(failed <= tookSeconds[1]!, `${failed} s of ${tookSeconds[1]}`);
});
