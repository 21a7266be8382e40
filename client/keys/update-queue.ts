/** Runs one client's retries of `update` one at a time for each key, so that they do not conflict with each other. */
import { type Bytes, jsonField } from '../bytes.ts';
import type { CallOptions } from '../calls/caller.ts';
import { RequestQueue } from '../calls/request-queue.ts';

const queuesByClient = new WeakMap<object, Map<string, RequestQueue>>();

/**
 * @param options limit the wait in the queue
 * @param attempt can call `admitAll` to start all queued attempts, and to stop delaying later ones
 * @returns the result of `attempt`, or `TimedOut` if it did not start within `options.timeoutMs`
 */
export async function runQueued<T>(
  client: object,
  key: Bytes,
  options: CallOptions,
  attempt: (admitAll: () => void) => Promise<T>,
): Promise<T | 'TimedOut'> {
  const name = JSON.stringify(jsonField('key', key));
  const queues = queuesByClient.get(client) ?? new Map<string, RequestQueue>();
  const queue = queues.get(name) ?? new RequestQueue(1);
  queuesByClient.set(client, queues.set(name, queue));
  let outcome: Promise<T> | undefined;
  const occupyQueue = (): Promise<unknown> =>
    new Promise((resolve, reject) => {
      outcome = attempt(() => {
        queue.admitAll();
        resolve(undefined);
      });
      outcome.then(resolve, reject);
    });
  try {
    await queue.runOrFail(occupyQueue, options);
  } catch (error) {
    if (outcome !== undefined || options.signal?.aborted) throw error;
  } finally {
    if (queue.isIdle && queues.get(name) === queue) queues.delete(name);
  }
  return outcome ?? 'TimedOut';
}
