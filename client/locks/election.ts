/** Leader election among client processes, built on the lock in `lock.ts`. */
import type { Client } from '../client.ts';
import { type Lock, type LockOptions, whileLocked } from './lock.ts';

/**
 * Waits to be elected under `name`, runs `lead`, and then resigns. `lead` must stop when `lock.lost` is aborted. It
 * must also guard its writes with `lock.fence`, because another leader may start before the abort.
 *
 * By default, the wait outlasts any outage. `lead` runs once, so call `campaign` in a loop to remain a candidate.
 */
export async function campaign<T>(
  client: Client,
  name: string,
  lead: (lock: Lock) => Promise<T>,
  options: LockOptions = {},
): Promise<T> {
  return whileLocked(client, name, ({ lock }) => lead(lock), options);
}
