/**
 * Counts how often work waits for the engine, one wait after another. Each wait of a real engine lasts at least an
 * iteration of the event loop, which load makes long. Concurrent calls share one wait.
 */
import { setImmediate } from 'node:timers/promises';
import type { MemoryEngine } from './memory-engine.ts';

/** Runs `work`, and returns its serial waits for reads, writes and `yieldTurn`, on the engine or on its snapshots. */
export async function countSerialWaits(engine: MemoryEngine, work: () => Promise<unknown>): Promise<number> {
  let waits = 0;
  let iteration: Promise<void> | null = null;
  async function after<T>(call: T | Promise<T>): Promise<T> {
    const result = await call;
    iteration ??= setImmediate().then(() => {
      iteration = null;
      waits += 1;
    });
    await iteration;
    return result;
  }
  const { get, getMany, scan, pages, write, yieldTurn } = engine;
  engine.get = (...wanted) => after(get.apply(engine, wanted));
  engine.getMany = (...wanted) => after(getMany.apply(engine, wanted));
  engine.scan = (...wanted) => after(scan.apply(engine, wanted));
  engine.write = (batch) => after(write.call(engine, batch));
  engine.yieldTurn = () => after(yieldTurn.call(engine));
  engine.pages = async function* (...wanted) {
    for await (const rows of pages.apply(engine, wanted)) yield await after(rows);
    await after(undefined);
  };
  try {
    await work();
  } finally {
    Object.assign(engine, { get, getMany, scan, pages, write, yieldTurn });
  }
  return waits;
}
