import assert from 'node:assert/strict';
import test from 'node:test';
import { testAdmission, testClient } from '../../../admission/testing/test-admission.ts';
import type { EtcdContext } from '../../context.ts';
import type { Call } from '../../grpc/call.ts';
import type { WatchRequest } from '../../proto/watch-codec.ts';
import { WatchStream } from './watch-stream.ts';

const create = {
  kind: 'Create',
  key: Buffer.from('k'),
  rangeEnd: Buffer.alloc(0),
  startRevision: 0,
  filters: [],
  watchId: 0,
};

test('a failed stream leaves no watches open for its queued create requests', async () => {
  const failure = Promise.withResolvers<never>();
  const later = Promise.withResolvers<void>();
  const open = new Set<object>();
  const admission = testAdmission();
  const member = {
    admission,
    auth: () => ({ isEnabled: false }),
    perform: async () => {
      const isFirst = open.size === 0;
      const watch = {
        revision: 1,
        poll: () => (isFirst ? failure.promise : undefined),
        close: () => open.delete(watch),
      };
      open.add(watch);
      if (!isFirst) {
        failure.reject(new Error('history cannot be read'));
        await later.promise;
      }
      return watch;
    },
  };
  const left = Promise.withResolvers<void>();
  async function* requests(): AsyncGenerator<WatchRequest> {
    try {
      for (let n = 0; n < 3; n += 1) yield create as WatchRequest;
    } finally {
      left.resolve();
    }
  }
  const etcd = { header: () => ({}), member, memberOf: () => member } as unknown as EtcdContext;
  const call = { onAbort: () => {}, request: { client: testClient(admission) } } as unknown as Call;
  const stream = new WatchStream(etcd, call, () => undefined);
  await assert.rejects(stream.serve(requests()), /history cannot be read/);
  later.resolve();
  await left.promise;
  assert.equal(open.size, 0);
});
