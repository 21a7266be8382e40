/** Starts each feature that works in the background, behind one interface. Each uses its own keys. */
import type { Client } from '../client.ts';
import { collection } from '../collections/collection.ts';
import { register } from '../keys/registration.ts';
import { campaign, observeLeader } from '../locks/election.ts';
import { acquireLock, type Lock } from '../locks/lock.ts';

export type Started = {
  /** Rejects with the error that ends the feature. */
  readonly ended: Promise<unknown>;
  /** Makes a change in the cluster, and returns a check that the feature has reacted to it. */
  provoke(direct: Client): Promise<() => boolean | Promise<boolean>>;
  /** What a program does at shutdown, after it has aborted the feature's signal. */
  stop?(): Promise<unknown>;
};

type Start = (client: Client, signal: AbortSignal, direct: Client) => Promise<Started>;

const AT_SHUTDOWN = { timeoutMs: 5_000 };
const never = new Promise<never>(() => {});
const anyValue = { '~standard': { version: 1, validate: (value: unknown) => ({ value }) } } as const;

export const longLivedFeatures = {
  watch: async (client, signal) => {
    const watch = client.watch({ key: 'watch', signal });
    await watch.start();
    return observing(
      watch,
      ({ events }) => events[0]?.item.value,
      (direct) => direct.put('watch', 'new'),
    );
  },
  follow: async (client, signal) =>
    observing(
      client.follow({ key: 'follow', signal }),
      (item) => item?.value,
      (direct) => direct.put('follow', 'new'),
    ),
  observeLeader: async (client, signal) =>
    observing(
      observeLeader(client, 'observed', { signal }),
      (leader) => leader?.value,
      (direct) => joinQueue(direct, 'observed', 'new'),
    ),
  live: async (client, signal) => {
    const ended = Promise.withResolvers();
    const values = await collection(client, 'live/', anyValue).live({ signal, onError: ended.reject });
    const provoke = (direct: Client) => direct.put('live/a', '1').then(() => () => values.get('a') === 1);
    return { ended: ended.promise, provoke };
  },
  register: async (client) => {
    const registration = await register(client, 'service', 'up');
    return {
      ended: never,
      provoke: (direct) => direct.delete('service').then(() => async () => (await direct.get('service')) !== null),
      stop: () => registration.release(AT_SHUTDOWN),
    };
  },
  holdLease: async (client) => {
    const lease = await client.holdLease(10);
    return {
      ended: rejectOn(lease.lost),
      provoke: (direct) => direct.revokeLease(lease.id).then(() => () => lease.lost.aborted),
      stop: () => lease.release(AT_SHUTDOWN),
    };
  },
  'a lock holder': async (client) => {
    const lock = await acquireLock(client, 'held');
    return { ended: rejectOn(lock.lost), provoke: deleting(lock), stop: () => lock.unlock(AT_SHUTDOWN) };
  },
  'a lock waiter': (client, signal, direct) =>
    waiting(direct, 'awaited', (onTurn) => acquireLock(client, 'awaited', { signal }).then(onTurn)),
  'campaign, as the leader': async (client, signal) => {
    const elected = Promise.withResolvers<Lock>();
    const lead = (lock: Lock) => {
      elected.resolve(lock);
      return rejectOn(AbortSignal.any([lock.lost, signal]));
    };
    const ended = campaign(client, 'led', lead, { signal });
    return { ended, provoke: deleting(await elected.promise), stop: () => ended };
  },
  'campaign, as a candidate': (client, signal, direct) =>
    waiting(direct, 'contested', (onTurn) => campaign(client, 'contested', onTurn, { signal })),
} satisfies Record<string, Start>;

function observing<T>(
  items: AsyncIterable<T>,
  getValue: (item: T) => string | undefined,
  write: (direct: Client) => Promise<unknown>,
): Started {
  let value: string | undefined;
  const ended = (async () => {
    for await (const item of items) value = getValue(item);
  })();
  return { ended, provoke: (direct) => write(direct).then(() => () => value === 'new'), stop: () => ended };
}

function deleting({ key, lost }: Lock): Started['provoke'] {
  return (direct) => direct.delete(key).then(() => () => lost.aborted);
}

async function waiting(
  first: Client,
  name: string,
  wait: (onTurn: () => Promise<never>) => Promise<unknown>,
): Promise<Started> {
  const holderKey = await joinQueue(first, name);
  let hasTurn = false;
  const ended = wait(() => {
    hasTurn = true;
    return never;
  });
  return { ended, provoke: (direct) => direct.delete(holderKey).then(() => () => hasTurn), stop: () => ended };
}

/** Adds an entry that needs no renewals to the queue of a lock, and returns its key. */
export async function joinQueue(direct: Client, name: string, value = ''): Promise<string> {
  const { id: lease } = await direct.grantLease(600);
  await direct.put(`${name}/${lease}`, value, { lease });
  return `${name}/${lease}`;
}

function rejectOn(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
}
