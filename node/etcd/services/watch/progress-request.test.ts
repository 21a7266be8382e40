import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { RequestError } from '../../../../platform/runtime/request-error.ts';
import { testAdmission, testClient } from '../../../admission/testing/test-admission.ts';
import type { WatchBatch, WatchedEvent } from '../../../store/types.ts';
import type { EtcdContext } from '../../context.ts';
import type { Call } from '../../grpc/call.ts';
import type { WatchRequest, WatchResponse } from '../../proto/watch-codec.ts';
import { WatchStream } from './watch-stream.ts';

/** A watch that delivers only what the test gives it. */
class ScriptedWatch {
  readonly revision: number;
  progressRequests = 0;
  readonly #queue: (WatchBatch | Error)[] = [];
  #onReady: (() => void) | null = null;

  constructor(revision: number) {
    this.revision = revision;
  }

  requestProgress(): void {
    this.progressRequests += 1;
  }

  close(): void {}

  poll(onReady: () => void): WatchBatch | Promise<never> | undefined {
    const next = this.#queue.shift();
    if (next === undefined) this.#onReady = onReady;
    return next instanceof Error ? Promise.reject(next) : next;
  }

  mark(revision: number): Promise<void> {
    return this.deliver({ revision, events: [] });
  }

  event(revision: number): Promise<void> {
    return this.deliver({ revision, events: [{} as WatchedEvent] });
  }

  deliver(next: WatchBatch | Error): Promise<void> {
    this.#queue.push(next);
    this.#onReady?.();
    this.#onReady = null;
    return turn();
  }
}

function describe({ header, watchId, canceled }: WatchResponse): string {
  if (canceled) return `canceled ${watchId}`;
  return watchId === -1 ? `progress ${header.revision}` : `event ${header.revision}`;
}

function openStream(t: TestContext) {
  // With a clock that stands still, no delivery has to wait for a later turn.
  const admission = testAdmission({}, { ...testAdmission().clock, nowMs: () => 0 });
  const store = { revision: 10 };
  const watches: ScriptedWatch[] = [];
  const member = {
    admission,
    auth: () => ({ isEnabled: false }),
    perform: async () => watches.at(-1),
  };
  const etcd = { header: (revision = store.revision) => ({ revision }), member, memberOf: () => member };
  const call = { onAbort: (abort: () => void) => t.after(abort), request: { client: testClient(admission) } };
  const sent: string[] = [];
  const requests = new TransformStream<WatchRequest, WatchRequest>();
  const writer = requests.writable.getWriter();
  const request = (message: WatchRequest): Promise<void> => writer.write(message).then(() => turn());
  const serving = new WatchStream(etcd as unknown as EtcdContext, call as unknown as Call, (response) => {
    if (response.created !== true) sent.push(describe(response));
    return undefined;
  }).serve(requests.readable);
  async function create(): Promise<ScriptedWatch> {
    watches.push(new ScriptedWatch(store.revision));
    const range = { key: Buffer.from('k'), rangeEnd: Buffer.alloc(0), startRevision: 1 };
    const flags = { progressNotify: false, prevKv: false, fragment: false };
    await request({ kind: 'Create', ...range, ...flags, filters: [], watchId: watches.length });
    return watches.at(-1)!;
  }
  return { serving, store, sent, create, request, askProgress: () => request({ kind: 'Progress' }) };
}

test('a progress response waits for a watch that was created after the request', async (t) => {
  const { sent, create, askProgress } = openStream(t);
  const first = await create();
  await askProgress();
  const second = await create();
  await first.mark(10);
  await second.event(3);
  assert.equal(second.progressRequests, 1);
  await second.mark(10);
  assert.deepEqual(sent, ['event 3', 'progress 10']);
});

test('a progress response has the lowest mark of all watches', async (t) => {
  const { store, sent, create, askProgress } = openStream(t);
  const [first, second, third] = [await create(), await create(), await create()];
  await askProgress();
  store.revision = 13;
  await first.mark(12);
  await second.mark(11);
  await third.mark(13);
  assert.deepEqual(sent, ['progress 11']);
});

test('a progress response is not older than an event that another watch has sent', async (t) => {
  const { store, sent, create, askProgress } = openStream(t);
  const [busy, lagging] = [await create(), await create()];
  await askProgress();
  await busy.mark(10);
  store.revision = 11;
  await busy.event(11);
  await lagging.mark(11);
  assert.deepEqual([busy.progressRequests, lagging.progressRequests], [2, 2]);
  await busy.mark(11);
  await lagging.mark(11);
  assert.deepEqual(sent, ['event 11', 'progress 11']);
});

test('a mark from before a progress request does not satisfy it', async (t) => {
  const { store, sent, create, askProgress } = openStream(t);
  const watch = await create();
  store.revision = 11;
  await askProgress();
  await watch.mark(10);
  await watch.event(11);
  await watch.mark(11);
  assert.deepEqual(sent, ['event 11', 'progress 11']);
});

test('a progress request during another one gets a response of its own', async (t) => {
  const { store, sent, create, askProgress } = openStream(t);
  const watch = await create();
  await askProgress();
  store.revision = 11;
  await askProgress();
  await watch.mark(10);
  await watch.mark(11);
  assert.deepEqual(sent, ['progress 10', 'progress 11']);
});

test('the client learns that a watch is compacted before a progress response can hide the gap', async (t) => {
  const { sent, create, askProgress } = openStream(t);
  const [synced, lagging] = [await create(), await create()];
  await askProgress();
  await synced.mark(10);
  await lagging.deliver(new RequestError('compacted', 'compacted', { compacted_revision: 5 }));
  assert.deepEqual(sent, ['canceled 2', 'progress 10']);
});

test('a watch that fails for another reason ends the stream, and is not reported as compacted', async (t) => {
  const { serving, sent, create } = openStream(t);
  const ended = assert.rejects(serving, { code: 'no_leader' });
  await (await create()).deliver(new RequestError('no_leader', 'no leader'));
  await ended;
  assert.deepEqual(sent, []);
});

test('a progress request ends with the last watch', async (t) => {
  const { sent, create, request, askProgress } = openStream(t);
  await create();
  await askProgress();
  await request({ kind: 'Cancel', watchId: 1 });
  assert.deepEqual(sent, ['canceled 1']);
});
