/** Lets a test run other work between any two engine reads. */
import type { EngineReader } from '../engine.ts';
import type { MemoryEngine } from './memory-engine.ts';

/** Awaits `hook` after each read of the engine or of its later snapshots. The reads of the hook itself are exempt. */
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
  function hooked(reader: EngineReader): EngineReader {
    const [get, getMany, scan, pages] = [
      reader.get.bind(reader),
      reader.getMany.bind(reader),
      reader.scan.bind(reader),
      reader.pages.bind(reader),
    ];
    return {
      get: (key) => after(get(key)),
      getMany: (keys) => after(getMany(keys)),
      scan: (range, options) => after(scan(range, options)),
      async *pages(range, options) {
        for await (const rows of pages(range, options)) yield await after(rows);
      },
    };
  }
  const takeSnapshot = engine.snapshot.bind(engine);
  Object.assign(engine, hooked(engine));
  engine.snapshot = () => {
    const snapshot = takeSnapshot();
    return { ...snapshot, ...hooked(snapshot) };
  };
}
