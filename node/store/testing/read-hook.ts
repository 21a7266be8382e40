/** Lets a test run other work between any two engine reads. */
import type { MemoryEngine } from './memory-engine.ts';

/** Awaits `hook` after each read of the engine or of its snapshots. The reads of the hook itself are exempt. */
export function afterEachRead(engine: MemoryEngine, hook: () => Promise<unknown> | undefined): void {
  let isInHook = false;
  async function after<T>(read: T | Promise<T>): Promise<T> {
    const result = await read;
    if (isInHook) return result;
    isInHook = true;
    await hook();
    isInHook = false;
    return result;
  }
  const [get, getMany, scan, pages] = [
    engine.get.bind(engine),
    engine.getMany.bind(engine),
    engine.scan.bind(engine),
    engine.pages.bind(engine),
  ];
  engine.get = (...wanted) => after(get(...wanted));
  engine.getMany = (...wanted) => after(getMany(...wanted));
  engine.scan = (...wanted) => after(scan(...wanted));
  engine.yieldTurn = () => after(undefined);
  engine.pages = async function* (...wanted) {
    for await (const rows of pages(...wanted)) yield await after(rows);
  };
}
