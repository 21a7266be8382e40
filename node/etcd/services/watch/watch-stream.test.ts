import assert from 'node:assert/strict';
import test from 'node:test';
import type { Member } from '../../../server/types.ts';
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
  const member = {
    auth: () => ({ isEnabled: false }),
    watch: async () => {
      const isFirst = open.size === 0;
      const watch = {
        revision: 1,
        next: () => (isFirst ? failure.promise : new Promise(() => {})),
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
  const etcd = { header: () => ({}) } as unknown as EtcdContext;
  const stream = new WatchStream(etcd, member as unknown as Member, () => undefined);
  await assert.rejects(stream.serve(requests(), { onAbort: () => {} } as unknown as Call), /history cannot be read/);
  later.resolve();
  await left.promise;
  assert.equal(open.size, 0);
});
