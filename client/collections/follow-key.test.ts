// @test {"suite": "integration"}
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { z } from 'zod';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { ReloadingTls } from '../../node/transport/tls/tls.ts';
import { createClient } from '../client.ts';
import { nodeFetch } from '../node/index.ts';
import { FakeClock } from '../testing/fake-clock.ts';
import { track } from '../testing/scenario.ts';
import { type ClientTls, tlsFetch } from '../tls.ts';
import { liveValue } from './live-value.ts';

for (const createFetch of [tlsFetch, nodeFetch]) {
  test(`with ${createFetch.name}, a fallback hides an outage, but no wrong certificate`, async (t) => {
    const [server, own, foreign] = [makeTlsPaths(t), makeTlsPaths(t), makeTlsPaths(t)];
    const ca = await makeCa('trusted');
    await issue(ca, server, ['127.0.0.1']);
    await issue(ca, own, ['app.example']);
    await issue(await makeCa('foreign'), foreign, ['app.example']);
    const tls = { files: new ReloadingTls(server, () => undefined), clientCertificates: 'Require' } as const;
    const [running, stopped] = [await startTestApi(t, { tls }), await startTestApi(t, { tls })];
    await stopped.server.close(0);
    const read = (file: string) => readFileSync(file, 'utf8');
    const valid = { ca: read(own.caPath), cert: read(own.certPath), key: read(own.keyPath) };
    const clock = new FakeClock(t);
    const follow = async (endpoints: string[], certificates: () => ClientTls) => {
      const send = createFetch(certificates);
      let response: Promise<Response> | undefined;
      const client = createClient({ endpoints, fetch: (url, init) => (response = send(url, init)), timeoutMs: 200 });
      const value = liveValue(client, 'a', z.number(), { signal: t.signal, fallback: 7, onError: assert.ifError });
      // Time passes only between requests, so a slow handshake does not look like an outage.
      for (const outcome = track(value); outcome() === 'pending';) {
        const awaited = response;
        await Promise.allSettled([awaited]);
        await setImmediate();
        if (response === awaited) clock.advance(10);
      }
      return value;
    };
    const mistakes: Record<string, () => ClientTls> = {
      'another CA': () => ({ ...valid, ca: read(foreign.caPath) }),
      'no client certificate': () => ({ ca: valid.ca }),
      'a foreign client certificate': () => ({ ...valid, cert: read(foreign.certPath), key: read(foreign.keyPath) }),
      'another key': () => ({ ...valid, key: read(foreign.keyPath) }),
      'a damaged certificate': () => ({ ...valid, cert: 'damaged' }),
      'a missing file': () => ({ ...valid, key: read(`${own.keyPath}.missing`) }),
    };
    for (const [name, certificates] of Object.entries(mistakes))
      await assert.rejects(follow([running.url, stopped.url], certificates), { code: 'unreachable' }, name);
    assert.equal((await follow([stopped.url], () => valid)).current, 7);
  });
}
