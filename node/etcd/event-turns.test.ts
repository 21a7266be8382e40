/** Tests that every kind of event stream leaves iterations of the event loop to other work. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { until } from '../../test/harness/until.ts';
import { Http1Output } from '../http2/http1-output.ts';
import { LONG_TIMEOUT } from '../server/testing/test-cluster.ts';
import { BY_MEMBER } from '../store/cluster/auth/proposer.ts';
import { put } from '../store/testing/store-under-test.ts';
import { startTestEtcd, type TestEtcd } from './testing/start-test-etcd.ts';

const STREAMS = 5;
const key = btoa('jobs/1');

const kinds: Record<string, (etcd: TestEtcd) => Promise<Response>> = {
  'HTTP watches': (etcd) => etcd.request('/v1/watch?key=jobs/1'),
  'etcd watches': (etcd) => etcd.post('/v3/watch', { create_request: { key } }),
  'fragmented watches': (etcd) => etcd.post('/v3/watch', { create_request: { key, fragment: true } }),
  'election observers': (etcd) => etcd.post('/v3/election/observe', { name: btoa('jobs') }),
};

for (const [kind, open] of Object.entries(kinds)) {
  test(`${kind} skip iterations of the event loop after an event that is slow to send`, async (t) => {
    const etcd = await startTestEtcd(t);
    const { member } = etcd;
    const write = () => member.propose(put('jobs/1', 'v'), { ...LONG_TIMEOUT, proposer: BY_MEMBER });
    await write();
    const responses = await Promise.all(Array.from({ length: STREAMS }, () => open(etcd)));
    await until(() => member.watchesOpen === STREAMS);
    let iteration = 0;
    const sentIn: number[] = [];
    t.mock.method(Http1Output.prototype, 'write', () => {
      member.machine.aheadMs += 100;
      sentIn.push(iteration);
    });
    await write();
    for (; sentIn.length < STREAMS; iteration += 1) await setImmediate();
    await Promise.all(responses.map(({ body }) => body!.cancel()));
    assert.ok(sentIn.at(-1)! - sentIn[0]! >= 3 * (STREAMS - 1), `sent in iterations ${sentIn}`);
  });
}
