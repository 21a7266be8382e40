/**
 * The well-behaved client. It has its own thread, so that the careless clients cannot delay it. On every member, it
 * writes, reads and watches a key, keeps a lease alive and logs in. It reports every error, even a retryable one.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import type { Stream } from '../../../standby/grpc/grpc-connection.ts';
import { CHECKED_PREFIX, FIRST_CHECKED_LEASE, prefixRange } from '../dataset.ts';
import type { Finding } from '../finding.ts';
import { Session } from '../session.ts';
import { HistoryViolation, KeyHistory, type KeyState } from './history.ts';

export type WorkerInput = { readonly urls: readonly string[]; readonly token: string; readonly filledRevision: number };

export type WorkerReport =
  | { readonly kind: 'Call'; readonly call: string; readonly waitedMs: number }
  | { readonly kind: 'Round'; readonly memberIndex: number; readonly watchedRevision: number }
  | { readonly kind: 'Failure'; readonly finding: Finding };

const TIMEOUT_MS = 10_000;
const LEASE_TTL_SECONDS = 10;
const ROUND_PAUSE_MS = 100;
const KEEP_ALIVE_PAUSE_MS = 1000;
const LOGIN_PAUSE_MS = 5000;

const { urls, token, filledRevision } = workerData as WorkerInput;

await Promise.all(
  urls.flatMap((url, index) => {
    const history = new KeyHistory();
    return [
      keepRunning(url, (session) => useKey(session, index, history)),
      keepRunning(url, (session) => holdLease(session, index)),
      keepRunning(url, (session) => logIn(session, index)),
    ];
  }),
);

async function keepRunning(url: string, work: (session: Session) => Promise<never>): Promise<void> {
  for (;;) {
    try {
      using session = await Session.open(url, token, TIMEOUT_MS);
      await work(session);
    } catch (error) {
      const kind = error instanceof HistoryViolation ? 'HistoryViolated' : 'CheckedClientFailed';
      report({ kind: 'Failure', finding: { kind, detail: (error as Error).message } });
      await sleep(500);
    }
  }
}

async function useKey(session: Session, index: number, history: KeyHistory): Promise<never> {
  const prefix = `${CHECKED_PREFIX}${index}/`;
  const key = Buffer.from(`${prefix}key`);
  // Reading from another member exposes stale reads.
  const otherIndex = (index + 1) % urls.length;
  using other = await Session.open(urls[otherIndex]!, token, TIMEOUT_MS);
  const watch = session.stream('Watch/Watch');
  watch.send({ create_request: { key, start_revision: Math.max(filledRevision, history.watchedRevision) + 1 } });
  for (;;) {
    const value = history.beginWrite();
    const put = await timed('put', index, session.call('KV/Put', { key, value: Buffer.from(value) }));
    history.observe({ revision: Number(put['header'].revision), value });
    history.observe(onlyKeyOf(await timed('get', otherIndex, other.call('KV/Range', { key }))));
    await compareAndSwap(session, index, key, history);
    history.observe(onlyKeyOf(await timed('list', otherIndex, other.call('KV/Range', prefixRange(prefix)))));
    while (history.watchedRevision < history.latestRevision) {
      const { events } = await timed('watch', index, nextReply(watch));
      for (const { kv } of events) history.watch(stateOf(kv), Number(kv.version));
    }
    report({ kind: 'Round', memberIndex: index, watchedRevision: history.watchedRevision });
    await sleep(ROUND_PAUSE_MS);
  }
}

async function compareAndSwap(session: Session, index: number, key: Buffer, history: KeyHistory): Promise<void> {
  const value = history.beginWrite();
  const expected = history.latestRevision;
  const read = { request_range: { key } };
  const txn = {
    compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: expected }],
    success: [read, { request_put: { key, value: Buffer.from(value) } }],
    failure: [read],
  };
  const { header, succeeded, responses } = await timed('txn', index, session.call('KV/Txn', txn));
  const before = onlyKeyOf(responses[0].response_range);
  if (succeeded !== (before.revision === expected)) {
    throw new HistoryViolation(`comparing revision ${before.revision} with ${expected} gave ${succeeded}`);
  }
  history.observe(before);
  if (succeeded) history.observe({ revision: Number(header.revision), value });
}

async function holdLease(session: Session, index: number): Promise<never> {
  const ID = FIRST_CHECKED_LEASE + index;
  const key = Buffer.from(`${CHECKED_PREFIX}leased/${index}`);
  // The lease may have survived the failure of an earlier session.
  const remaining = await timed('lease status', index, session.call('Lease/LeaseTimeToLive', { ID }));
  if (remaining['TTL'] < 0n)
    await timed('grant', index, session.call('Lease/LeaseGrant', { ID, TTL: LEASE_TTL_SECONDS }));
  await timed('put', index, session.call('KV/Put', { key, lease: ID }));
  const keepAlive = session.stream('Lease/LeaseKeepAlive');
  for (;;) {
    keepAlive.send({ ID });
    const { TTL } = await timed('keep-alive', index, nextReply(keepAlive));
    if (TTL <= 0n) throw new Error(`the lease that was kept alive on m${index + 1} has expired`);
    await sleep(KEEP_ALIVE_PAUSE_MS);
  }
}

async function logIn(session: Session, index: number): Promise<never> {
  for (;;) {
    await timed('login', index, session.logIn('checked'));
    await sleep(LOGIN_PAUSE_MS);
  }
}

async function timed<T>(name: string, index: number, response: Promise<T>): Promise<T> {
  const call = `${name} on m${index + 1}`;
  const startMs = performance.now();
  const timeout = Promise.withResolvers<never>();
  const timer = setTimeout(() => timeout.reject(new Error(`no response within ${TIMEOUT_MS} ms`)), TIMEOUT_MS);
  try {
    return await Promise.race([response, timeout.promise]);
  } catch (error) {
    throw new Error(`${call}: ${(error as Error).message}`);
  } finally {
    clearTimeout(timer);
    report({ kind: 'Call', call, waitedMs: performance.now() - startMs });
  }
}

async function nextReply({ replies }: Stream<Message, Message>): Promise<Message> {
  const { done, value } = await replies.next();
  if (done) throw new Error('the stream ended');
  if (value['canceled']) throw new Error(`the watch was canceled: ${value['cancel_reason']}`);
  return value;
}

function onlyKeyOf({ kvs }: Message): KeyState {
  if (kvs.length !== 1) throw new HistoryViolation(`a read returned ${kvs.length} keys instead of one`);
  return stateOf(kvs[0]);
}

function stateOf(kv: Message): KeyState {
  return { revision: Number(kv['mod_revision']), value: String(kv['value']) };
}

function report(message: WorkerReport): void {
  parentPort!.postMessage(message);
}
