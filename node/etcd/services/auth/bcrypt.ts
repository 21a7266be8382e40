/**
 * bcrypt password hashes, as used by etcd. Each takes tens of milliseconds of JavaScript execution, so it runs in a
 * worker thread.
 */
import { once } from 'node:events';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';

/** Creates a hash with this cost, or verifies the password against a stored hash. */
export type BcryptTask = { readonly password: string } & ({ readonly cost: number } | { readonly stored: string });

/** The file extension differs in compiled builds. */
const THREAD = new URL(`bcrypt-thread${extname(import.meta.url)}`, import.meta.url);

export function hashWithBcrypt(password: string, cost: number): Promise<string> {
  return run({ password, cost });
}

export function isBcryptOf(password: string, stored: string): Promise<boolean> {
  return run({ password, stored });
}

async function run<T>(task: BcryptTask): Promise<T> {
  const [answer] = (await once(new Worker(THREAD, { workerData: task }), 'message')) as [T];
  return answer;
}
