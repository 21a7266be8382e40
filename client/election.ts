/** Leader election among client processes, built on the lock in `lock.ts`. */
import type { Client } from './client.ts';
import { acquireLock, type Lock, type LockOptions } from './lock.ts';

/**
 * Waits to be elected under `name`, runs `lead`, and then resigns. `lead` must stop when `lock.lost` is aborted. It
 * must also guard its writes with `lock.fence`, because another leader may start before the abort.
 */
export async function campaign<T>(
  client: Client,
  name: string,
  lead: (lock: Lock) => Promise<T>,
  options: LockOptions = {},
): Promise<T> {
  const lock = await acquireLock(client, name, options);
  try {
    return await lead(lock);
  } finally {
    await lock.unlock();
  }
}
