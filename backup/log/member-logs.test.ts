import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallOptions } from '../../client/calls/caller.ts';
import { QuorateError } from '../../client/errors.ts';
import { encodeLogChunk } from '../../node/data-directory/log/chunk-codec.ts';
import { EntryKind } from '../../node/raft/types.ts';
import { type ArchivedCluster, memberLogs } from './member-logs.ts';

test('a log stream outlasts a slow batch and a slow reader, but not a silent member', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const entry = { index: 2, term: 1, kind: EntryKind.Normal, data: Buffer.from('value') };
  async function* trickle({ signal }: CallOptions): AsyncGenerator<Uint8Array> {
    for (const byte of [...encodeLogChunk([entry], 1), ...encodeLogChunk([], 2)]) {
      t.mock.timers.tick(19_000);
      signal!.throwIfAborted();
      yield Uint8Array.of(byte);
    }
    t.mock.timers.tick(20_000);
    signal!.throwIfAborted();
  }
  const member = {
    status: async () => ({ applied: 2 }),
    log: async (_: number, options: CallOptions) => ({ clusterId: 'c1', chunks: trickle(options) }),
  };
  const cluster = { endpoints: ['http://a'], at: () => member } as unknown as ArchivedCluster;
  const { value: log } = await memberLogs(cluster, [1], t.signal).next();
  assert.deepEqual((await log.batches.next()).value, [entry]);
  t.mock.timers.tick(60_000);
  assert.deepEqual((await log.batches.next()).value, []);
  await assert.rejects(log.batches.next(), /the member has sent no data for 20 s/);
});

test('members that always truncate their log too early cause an error that names the setting', async (t) => {
  const member = {
    status: async () => ({ applied: 9 }),
    log: t.mock.fn((_from: number) => Promise.reject(new QuorateError('entries_gone', 'gone'))),
  };
  const cluster = { endpoints: ['http://a', 'http://b'], at: () => member } as unknown as ArchivedCluster;
  await assert.rejects(memberLogs(cluster, [1], t.signal).next(), {
    code: 'unreachable',
    message: /--log-archive-size/,
  });
  assert.deepEqual(
    member.log.mock.calls.map(({ arguments: [from] }) => from),
    [2, 2, 10, 10],
  );
});

test('a member that is down does not hide that the cluster was replaced', async (t) => {
  const at = (code: 'replaced' | 'unreachable') => ({ log: () => Promise.reject(new QuorateError(code, code)) });
  for (const endpoints of [
    ['replaced', 'unreachable'],
    ['unreachable', 'replaced'],
  ]) {
    const cluster = { endpoints, at } as unknown as ArchivedCluster;
    await assert.rejects(memberLogs(cluster, [1], t.signal).next(), { code: 'replaced' });
  }
});
