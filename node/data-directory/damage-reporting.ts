/** Reports the damage that any operation on an engine finds, regardless of how its caller handles the error. */
import type { Engine, EngineReader } from '../store/engine.ts';
import { DataDamaged } from './errors.ts';

export function reportingDamage(engine: Engine, report: (damage: DataDamaged) => void): Engine {
  const failed = (error: unknown): never => {
    if (error instanceof DataDamaged) report(error);
    throw error;
  };
  return {
    ...reportingReader(engine, failed),
    // A write fails if a background compaction has found damage.
    write: (batch) => engine.write(batch).catch(failed),
    flush: () => engine.flush().catch(failed),
    reclaim: (options) => engine.reclaim(options).catch(failed),
    snapshot: () => {
      const snapshot = engine.snapshot();
      return {
        ...reportingReader(snapshot, failed),
        forClient: () => reportingReader(snapshot.forClient?.() ?? snapshot, failed),
        close: () => snapshot.close(),
      };
    },
    sizeBytes: () => engine.sizeBytes(),
    ...(engine.indexBytes && { indexBytes: engine.indexBytes.bind(engine) }),
    ...(engine.backlog && { backlog: engine.backlog.bind(engine) }),
    close: () => engine.close(),
  };
}

function reportingReader(reader: EngineReader, failed: (error: unknown) => never): EngineReader {
  return {
    get: (key) => reader.get(key).catch(failed),
    getMany: (keys) => reader.getMany(keys).catch(failed),
    scan: (range, options) => reader.scan(range, options).catch(failed),
    yieldTurn: () => reader.yieldTurn(),
    pages: async function* (range, options) {
      try {
        yield* reader.pages(range, options);
      } catch (error) {
        failed(error);
      }
    },
  };
}
