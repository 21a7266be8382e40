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

/** Starting a thread costs more than a hash, but keeping one costs memory. */
const MAX_IDLE_MS = 30_000;

/** The idle threads, with the timers that end them. */
const idleThreads = new Map<Worker, NodeJS.Timeout>();

export function hashWithBcrypt(password: string, cost: number): Promise<string> {
  return run({ password, cost });
}

export function isBcryptOf(password: string, stored: string): Promise<boolean> {
  return run({ password, stored });
}

async function run<T>(task: BcryptTask): Promise<T> {
  const [thread = new Worker(THREAD)] = idleThreads.keys();
  clearTimeout(idleThreads.get(thread));
  idleThreads.delete(thread);
  thread.ref();
  thread.postMessage(task);
  // A thread that throws has exited, and is not reused.
  const [result] = (await once(thread, 'message')) as [T];
  thread.unref();
  idleThreads.set(thread, setTimeout(endThread, MAX_IDLE_MS, thread).unref());
  return result;
}

function endThread(thread: Worker): void {
  idleThreads.delete(thread);
  void thread.terminate();
}
