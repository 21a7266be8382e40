/** Leader election among client processes, built on the lock in `lock.ts`. */
import { abortSignal, checkArgument, checkOptions, text } from '../arguments.ts';
import type { Client } from '../client.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { type FilteredFollowOptions, type FollowOptions, KEEPS } from '../watches/follow.ts';
import { interruptible } from '../watches/interruptible.ts';
import { type Lock, type LockOptions, lockOptions, whileLocked } from './lock.ts';
import { lockNameOf } from './lock-key.ts';
import { findHolder } from './lock-queue.ts';

/**
 * Waits to be elected under `name`, runs `lead`, and then resigns. `lead` must stop when `lock.lost` is aborted. It
 * must also guard its writes with `lock.fence`, because another leader may start before the abort.
 *
 * By default, the wait outlasts any outage. `lead` runs once, so call `campaign` in a loop to remain a candidate.
 * If `lead` rejects, as work does that `lock.lost` has aborted, `campaign` resigns and rejects with the same error.
 */
export async function campaign<T>(
  client: Client,
  name: string,
  lead: (lock: Lock) => Promise<T>,
  options: Omit<LockOptions, 'timeoutMs'> = {},
): Promise<T> {
  checkOptions(options, lockOptions);
  // Waiting is a candidate's normal state, so it ignores the `timeoutMs` of shared options, as a watch does.
  return whileLocked(client, name, ({ lock }) => lead(lock), { ...options, timeoutMs: undefined });
}

/**
 * Yields the key of the current leader, or null if there is none. It yields again when the leader or its value changes,
 * but not when other candidates join or leave. The key's `createRevision` is the leader's fencing token.
 *
 * Like `Client.follow`, it continues through failures once it has started.
 */
export function observeLeader(
  client: Client,
  name: string,
  options: FollowOptions = {},
): AsyncGenerator<KeyValue | null, void, void> {
  return interruptible(options, async function* (signal) {
    checkArgument('the name of the election', name, text);
    checkOptions(options, { signal: abortSignal });
    let previous: KeyValue | null | undefined;
    const following: FilteredFollowOptions = { signal, [KEEPS]: (item) => lockNameOf(item) === name };
    for await (const entries of client.follow({ ...following, prefix: `${name}/` })) {
      const leader = findHolder(entries.values());
      if (previous === undefined || !isSameLeader(previous, leader)) yield leader;
      previous = leader;
    }
  });
}

function isSameLeader(a: KeyValue | null, b: KeyValue | null): boolean {
  if (a === null || b === null) return a === b;
  return (
    a === b || (a.key === b.key && a.createRevision === b.createRevision && a.valueBytes.join() === b.valueBytes.join())
  );
}
