/** Reports the damage that any operation on an engine finds, regardless of how its caller handles the error. */
import type { Engine, EngineReader, Row } from '../store/engine/index.ts';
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
        forClient: (request) => reportingReader(snapshot.forClient?.(request) ?? snapshot, failed),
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
    pages: (range, options) => reportingPages(reader.pages(range, options), failed),
  };
}

/** Not a closure, because V8 creates a prototype and a hidden class for each generator function that is called. */
async function* reportingPages(pages: AsyncIterable<Row[]>, failed: (error: unknown) => never): AsyncGenerator<Row[]> {
  try {
    yield* pages;
  } catch (error) {
    failed(error);
  }
}
