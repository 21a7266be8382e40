/**
 * A lock with a fencing token. A lock alone cannot exclude other writers, because a paused holder does not know that
 * its lease has expired. So every protected write checks the token, and a former holder's write is rejected.
 *
 *     node examples/lock.ts Alice & node examples/lock.ts Bob
 */
import { acquireLock, type Client, compare, createClient, type Lock, operation } from 'quorate/client';
import { endpoints } from './endpoints.ts';

const ACCOUNT = 'account';

/** Writes a value only if this client still holds the lock. Returns whether it was written. */
async function writeUnderLock(client: Client, lock: Lock, value: string): Promise<boolean> {
  // After an outage, the key of a lost lock can outlive `unlock` until its lease expires.
  if (lock.lost.aborted) return false;
  const { succeeded } = await client.txn({
    if: [compare.createRevision(lock.key, '=', lock.fence)],
    then: [operation.put(ACCOUNT, value)],
  });
  return succeeded;
}

const name = process.argv[2] ?? 'Alice';
const client = createClient({ endpoints });

const lock = await acquireLock(client, 'locks/account', { ttlSeconds: 5, value: name });
console.log(`${name} holds the lock, fence ${lock.fence}`);
const balance = Number((await client.get(ACCOUNT))?.value ?? 0);
console.log(
  `${name} writes ${balance + 10}: ${(await writeUnderLock(client, lock, String(balance + 10))) ? 'done' : 'refused'}`,
);
await lock.unlock();
console.log(`${name} writes without the lock: ${(await writeUnderLock(client, lock, '-1')) ? 'done' : 'refused'}`);
