/** The writers and readers of `quorate drill`: one pair per key, each starting at a different member. */
import { type Client, createClient } from '../../client/client.ts';
import type { HeldLease } from '../../client/leases/lease.ts';
import type { ClientOptions } from '../../client/options.ts';
import { waitMs } from '../../client/wait.ts';
import type { CountedKey } from './counted-key.ts';

/**
 * Pauses between writes and between reads: long enough to keep the load light, and short enough to detect brief
 * outages.
 */
const WRITE_PAUSE_MS = 15;
const READ_PAUSE_MS = 40;

/** Thrown when the cluster violates a consistency guarantee. */
export class Violation extends Error {}

export type Load = {
  readonly clientOptions: ClientOptions;
  readonly keys: readonly CountedKey[];
  /** The lease to which all keys are attached. If it ends, the keys are deleted. */
  readonly lease: HeldLease;
  /** Ends the load. Requests in flight are awaited. */
  readonly until: AbortSignal;
  readonly onWrite: () => void;
  readonly onRead: () => void;
};

/** Resolves when the load has ended. @throws Violation; QuorateError if no member responded to a request in time */
export async function writeAndRead({ clientOptions, keys, lease, until, onWrite, onRead }: Load): Promise<void> {
  const failure = new AbortController();
  const signal = AbortSignal.any([failure.signal, lease.lost]);
  const repeat = async (step: () => Promise<void>): Promise<void> => {
    try {
      // Run at least once, so that even the shortest drill verifies something.
      do await step();
      while (!until.aborted);
    } catch (error) {
      // The first failure aborts all other requests.
      failure.abort(error);
    }
  };
  const write = async (client: Client, key: CountedKey): Promise<void> => {
    await client.put(key.name, key.next(), { lease: lease.id, signal });
    key.acknowledge();
    onWrite();
    await waitMs(WRITE_PAUSE_MS, signal);
  };
  const read = async (client: Client, key: CountedKey): Promise<void> => {
    await checkedRead(client, key, lease.id, signal);
    onRead();
    await waitMs(READ_PAUSE_MS, signal);
  };
  await Promise.all(
    keys.flatMap((key, pair) => {
      const client = createClient({ ...clientOptions, endpoints: rotated(clientOptions.endpoints, pair) });
      return [repeat(() => write(client, key)), repeat(() => read(client, key))];
    }),
  );
  failure.signal.throwIfAborted();
}

/**
 * Reads a key and checks the result.
 * @throws Violation; QuorateError `lease_not_found` if the key may have expired with its lease
 */
export async function checkedRead(
  client: Pick<Client, 'get' | 'lease'>,
  key: CountedKey,
  lease: string,
  signal: AbortSignal,
): Promise<void> {
  const check = key.beginRead();
  const found = await client.get(key.name, { signal });
  const wrong = check(found);
  signal.throwIfAborted();
  if (wrong === null) return;
  // A missing key is no violation if its lease has expired, in which case this lookup throws. The lease can expire
  // unnoticed, because renewal timers pause while the machine is suspended.
  if (found === null) await client.lease(lease, { signal });
  throw new Violation(wrong);
}

function rotated<T>(items: readonly T[], by: number): readonly T[] {
  const at = by % items.length;
  return [...items.slice(at), ...items.slice(0, at)];
}
