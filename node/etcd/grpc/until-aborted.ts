import type { Call } from './call.ts';

/** Waits for an operation that cannot be canceled. Rejects with the abort reason if the call is aborted first. */
export async function untilAborted<T>(waiting: Promise<T>, call: Call): Promise<T> {
  const { signal } = call;
  const aborted = Promise.withResolvers<never>();
  const onAbort = (): void => aborted.reject(signal.reason as Error);
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await Promise.race([waiting, aborted.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
