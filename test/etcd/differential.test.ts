/** Compares Quorate's responses with etcd's: the same requests in the same order, field by field. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import fc from '../fast-check.ts';
import { seed } from '../seed.ts';
import { BothSides } from './differential/both-sides.ts';
import { compactRequest, comparable, keyRequest, leaseRequest, watchRequest } from './differential/requests.ts';
import { reset } from './differential/reset.ts';
import type { Reply, Request, Side } from './differential/side.ts';
import { WatchLog } from './differential/watch-log.ts';

const RUNS = 50;
/** The time limit for all runs. A busy machine completes fewer runs. */
const MOST_MS = 30_000;

let sides: BothSides;

before(async () => {
  sides = await BothSides.start();
});

after(async () => {
  await sides.remove();
});

type Step =
  | { readonly kind: 'Ask'; readonly request: Request }
  | { readonly kind: 'Watch'; readonly message: Message }
  | { readonly kind: 'Cancel'; readonly id: bigint };

const asked = (request: Request): Step => ({ kind: 'Ask', request });
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 30, arbitrary: keyRequest.map(asked) },
  { weight: 2, arbitrary: compactRequest.map(asked) },
  { weight: 6, arbitrary: leaseRequest.map(asked) },
  { weight: 3, arbitrary: watchRequest.map((message) => ({ kind: 'Watch' as const, message })) },
  { weight: 1, arbitrary: fc.constantFrom(0n, 1n, 2n, 7n).map((id) => ({ kind: 'Cancel' as const, id })) },
);

test('keys, leases and watches behave as in etcd', async () => {
  const { theirs, ours } = sides;
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), async (steps) => {
      await Promise.all([reset(theirs), reset(ours)]);
      const logs = await Promise.all([WatchLog.open(theirs), WatchLog.open(ours)]);
      let revision = 0n;
      const both = async <T>(run: (side: Side, log: WatchLog) => Promise<T>): Promise<[T, T]> =>
        Promise.all([run(theirs, logs[0]), run(ours, logs[1])]);
      const settled = () => both((side, log) => log.settled(side.base + revision));
      for (const one of steps) {
        if (one.kind === 'Watch') {
          const [expected, actual] = await both((_side, log) => log.create(one.message));
          assert.deepEqual(actual, expected, 'the watch was created otherwise');
        } else if (one.kind === 'Cancel') {
          await settled();
          await both((_side, log) => log.cancel(one.id));
        } else {
          const { request } = one;
          if (request.path === 'KV/Compact') {
            await settled();
            await sides.watchesInSync();
          }
          const [expected, actual] = (await both((side) => side.ask(request))).map((response) =>
            comparable(response, request),
          ) as [Reply, Reply];
          assert.deepEqual(actual, expected, `another answer to ${request.path}`);
          const reached = revisionOf(expected);
          if (reached !== null) revision = reached;
          if (request.path === 'KV/Compact' && reached !== null) {
            await both(async (side, log) => {
              log.compacted = BigInt(side.absolute(request.message)['revision']);
            });
          }
        }
      }
      await settled();
      const [expected, actual] = logs.map((log) => log.finish());
      assert.deepEqual(actual, expected, 'watches told otherwise');
    }),
    { numRuns: RUNS, seed, plugins: [fc.interruptAfterTimeLimit(MOST_MS)] },
  );
});

test('a nested put and a later nested delete have the results, events and revisions that they have in etcd', async () => {
  const [a, b, c] = ['a', 'b', 'c'].map((key) => Buffer.from(key));
  const put = { request_put: { key: a, value: b } };
  const nested = (operation: Message): Message => ({ request_txn: { success: [operation] } });
  const txns = [{ key: a }, { key: a, range_end: c }].flatMap((keys) => {
    const remove = { request_delete_range: { ...keys, prev_kv: true } };
    const read = { request_range: keys };
    const accepted = [nested(put), read, nested(remove), read];
    return [accepted, [put], accepted, [nested(remove), nested(put)], [put, nested(remove)], [nested(put), remove]];
  });
  const [expected, actual] = await Promise.all(
    [sides.theirs, sides.ours].map(async (side) => {
      await reset(side);
      const log = await WatchLog.open(side);
      await log.create({ key: a, range_end: c });
      const replies: Reply[] = [];
      for (const success of txns) replies.push(await side.ask({ path: 'KV/Txn', type: 'Txn', message: { success } }));
      await log.settled(side.base + 6n);
      return { replies, events: log.finish() };
    }),
  );
  assert.deepEqual(actual, expected);
  assert.equal(actual!.replies.filter((reply) => 'message' in reply).length, 6);
});

/** A response's revision, relative to the first revision of the run. */
function revisionOf(response: Reply): bigint | null {
  return 'error' in response ? null : BigInt((response.message as Message)['header'].revision.slice(1));
}
