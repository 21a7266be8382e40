import { once } from 'node:events';
import { connect } from 'node:net';
import test from 'node:test';
import { until } from '../../../test/harness/until.ts';
import { startTestEtcd } from '../../etcd/testing/start-test-etcd.ts';

for (const [name, target, declaredBytes] of [
  ['an accepted body', 'PUT /v1/kv/a', 1_000_000],
  ['a rejected body', 'PUT /v1/kv/a', 5_000_000],
  ["the gateway's body", 'POST /v3/kv/put', 1_000_000],
] as const) {
  test(`${name} is received in its client's turns`, async (t) => {
    const { url, member } = await startTestEtcd(t);
    const { scheduler } = member.admission;
    const turn = t.mock.method(scheduler, 'turn', () => new Promise<void>((resolve) => setImmediate(resolve)));
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    try {
      socket.write(`${target} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${declaredBytes}\r\n\r\n`);
      if (name === 'a rejected body') await once(socket, 'data');
      socket.write(Buffer.alloc(900_000));
      await until('the body to take several turns', () => turn.mock.callCount() >= 5);
    } finally {
      socket.destroy();
    }
  });
}
