/**
 * A drill writes and reads while the user injects faults, and then verifies the cluster's guarantees. All its keys are
 * attached to one lease, so they disappear even if the drill is killed.
 */
import { hostname } from 'node:os';
import type { ApiCluster } from '../../client/api/membership.ts';
import { isTransientError } from '../../client/calls/retry.ts';
import { type Client, createClient } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import type { HeldLease } from '../../client/leases/lease.ts';
import type { ClientOptions } from '../../client/options.ts';
import { waitMs } from '../../client/wait.ts';
import { nameOf } from '../terminal/members.ts';
import { CountedKey } from './counted-key.ts';
import { takeLock, waitUntilHealthy } from './preconditions.ts';
import type { DrillEvent, Report } from './report/events.ts';
import { Gaps, POLL_INTERVAL_MS } from './report/gaps.ts';
import { checkedRead, Violation, writeAndRead } from './writers.ts';

const PREFIX = 'quorate-drill/';
/**
 * The lease TTL. The lease is renewed after a third of its TTL, and a request takes at most a minute, so the lease
 * survives any outage that the drill tolerates.
 */
const LEASE_SECONDS = 180;
const LEASE_GONE =
  "the drill's lease ended and its keys were deleted: this machine was suspended for minutes, the lease was " +
  'revoked, or the cluster lost it';
/**
 * How long a request waits for one member before it tries another. With the default of five seconds, one frozen member
 * would look like an outage of the cluster.
 */
const ATTEMPT_TIMEOUT_MS = 1_000;
const PROGRESS_EVERY_MS = 1_000;
/** How long to wait for healthy members, unless the client options set a timeout. */
const HEALTHY_WITHIN_MS = 60_000;
/** The timeout for revoking the lease. If that fails, the lease simply expires. */
const RELEASE_MS = 5_000;

export type DrillOptions = {
  readonly clientOptions: ClientOptions;
  readonly writers: number;
  /** How long to write; null means until `interrupted`. Verification follows. */
  readonly forMs: number | null;
  readonly interrupted: AbortSignal;
  /** The interval between leadership transfers; null for none. */
  readonly transferEveryMs: number | null;
  readonly onEvent: (event: DrillEvent) => void;
};

type Started = {
  readonly client: Client;
  readonly cluster: ApiCluster;
  readonly lease: HeldLease;
  readonly gaps: Gaps;
};

/** @throws UserError if the cluster does not become healthy in time */
export async function drill(given: DrillOptions): Promise<Report> {
  const gaps = new Gaps();
  const onRetry = ({ message }: QuorateError): void => gaps.noteError(message);
  const clientOptions = { ...given.clientOptions, attemptTimeoutMs: ATTEMPT_TIMEOUT_MS, onRetry };
  const client = createClient(clientOptions);
  // The health check uses its own client with the default attempt timeout, because it does not measure outages.
  const cluster = await waitUntilHealthy(createClient({ ...given.clientOptions, onRetry: undefined }), {
    forMs: given.clientOptions.timeoutMs ?? HEALTHY_WITHIN_MS,
    interrupted: given.interrupted,
    onWait: (why) => given.onEvent({ kind: 'Waiting', time_ms: Date.now(), why }),
  });
  const lease = await client.holdLease(LEASE_SECONDS);
  try {
    await takeLock(client, `${PREFIX}lock`, `${hostname()} since ${new Date().toISOString()}`, lease.id);
    return await run({ ...given, clientOptions }, { client, cluster, lease, gaps });
  } finally {
    await lease.release({ timeoutMs: RELEASE_MS }).catch(() => undefined);
  }
}

async function run(options: DrillOptions, started: Started): Promise<Report> {
  const { clientOptions, writers, forMs, interrupted, transferEveryMs, onEvent } = options;
  const { client, cluster, lease, gaps } = started;
  const began = new Date();
  const members = cluster.members.map(({ name }) => name);
  const keys = Array.from({ length: writers }, (_, n) => new CountedKey(`${PREFIX}${lease.id}/${n}`));
  const done = { writes: 0, reads: 0 };
  const endGap = (): void => {
    const gap = gaps.end(performance.now(), Date.now());
    if (gap !== null) onEvent({ kind: 'Gap', ...gap });
  };
  const onWrite = (): void => {
    done.writes++;
    endGap();
  };
  const onRead = (): void => {
    done.reads++;
  };
  onEvent({ kind: 'Began', time_ms: Date.now(), writers, members });
  const polling = setInterval(() => gaps.poll(performance.now()), POLL_INTERVAL_MS);
  const progressTimer = setInterval(() => {
    onEvent({ kind: 'Progress', time_ms: Date.now(), ...done });
    const gap = gaps.lasting(performance.now(), Date.now());
    if (gap !== null) onEvent({ kind: 'NoWrite', ...gap });
  }, PROGRESS_EVERY_MS);
  const until = forMs === null ? interrupted : AbortSignal.any([interrupted, AbortSignal.timeout(forMs)]);
  const writing = new AbortController();
  if (transferEveryMs !== null) void transferLeader(started, transferEveryMs, writing.signal, onEvent);
  const outcome = await outcomeOf(async () => {
    try {
      await writeAndRead({ clientOptions, keys, lease, until, onWrite, onRead });
    } catch (error) {
      // Count the time spent on the failed write as a gap too.
      endGap();
      throw error;
    } finally {
      writing.abort();
    }
    return verifyKeys(client, keys, lease);
  });
  clearInterval(polling);
  clearInterval(progressTimer);
  const report: Report = {
    ...outcome,
    cluster_id: cluster.cluster_id,
    members,
    began: began.toISOString(),
    ended: new Date().toISOString(),
    ...done,
    gaps: gaps.longest,
  };
  onEvent({ kind: 'Ended', time_ms: Date.now(), ...report });
  return report;
}

/** Transfers leadership repeatedly until the signal aborts. A failed transfer is only reported. */
async function transferLeader(
  { client, cluster }: Started,
  everyMs: number,
  signal: AbortSignal,
  onEvent: DrillOptions['onEvent'],
): Promise<void> {
  for (;;) {
    await waitMs(everyMs, signal).catch(() => undefined);
    if (signal.aborted) return;
    const outcome = await client.transferLeader({}, { signal }).then(
      ({ leader }) => `${nameOf(cluster, leader)} is the leader`,
      (error: Error) => `leadership transfer failed: ${error.message}`,
    );
    if (signal.aborted) return;
    onEvent({ kind: 'LeaderAsked', time_ms: Date.now(), outcome });
  }
}

/** Reads each key one last time, and has the members compare their hashes. @throws Violation, QuorateError */
async function verifyKeys(
  client: Client,
  keys: readonly CountedKey[],
  { id, lost: signal }: HeldLease,
): Promise<NonNullable<Report['keys']>> {
  for (const key of keys) await checkedRead(client, key, id, signal);
  const page = await client.pages({ prefix: PREFIX, limit: 1, keysOnly: true, count: false, signal }).next();
  const { revision } = page.value!;
  return { revision, hash: await client.keysHash(revision, { signal }) };
}

async function outcomeOf(
  work: () => Promise<NonNullable<Report['keys']>>,
): Promise<Pick<Report, 'verdict' | 'why' | 'keys'>> {
  try {
    return { verdict: 'PASSED', keys: await work() };
  } catch (error) {
    if (error instanceof Violation) return { verdict: 'FAILED', why: error.message };
    if (!(error instanceof QuorateError)) throw error;
    if (error.code === 'lease_not_found') return { verdict: 'FAILED', why: LEASE_GONE };
    const why = isTransientError(error) ? `the cluster did not recover in time: ${error.message}` : error.message;
    return { verdict: 'FAILED', why };
  }
}
