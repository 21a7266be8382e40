/** Lists a prefix, watches it, and lists it again after a `CompactedError`. */
import type { Application, Environment } from './application.ts';

export function startConfigCache({ library, client, prefix, signal }: Environment): Application {
  const cache = new Map<string, string>();
  const listAndWatch = async (): Promise<void> => {
    const { items, revision } = (await client.pages({ prefix, signal }).next()).value!;
    cache.clear();
    for (const { key, value } of items) cache.set(key, value);
    for await (const { events } of client.watch({ prefix, startRevision: revision + 1, signal })) {
      for (const { type, item } of events) {
        if (type === 'put') cache.set(item.key, item.value);
        else cache.delete(item.key);
      }
    }
  };
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      try {
        await listAndWatch();
      } catch (error) {
        if (!(error instanceof library.CompactedError)) throw error;
      }
    }
  };
  return {
    running: run(),
    isWorking: (items) => items.length === cache.size && items.every(({ key, value }) => cache.get(key) === value),
  };
}
