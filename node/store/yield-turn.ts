import type { EngineReader } from './engine.ts';
import { appliedRowKey } from './layout/meta.ts';

/** Lets the event loop run other work. The store has no timers, so it waits for a small read instead. */
export async function yieldTurn(reader: EngineReader): Promise<void> {
  await reader.get(appliedRowKey);
}
