/**
 * A RocksDB engine in a child process that a test can kill. The parent calls it over IPC. Run as `node
 * engine-process.ts DIRECTORY`.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { Engine } from '../../store/engine/engine.ts';
import { openRocksDbEngine } from '../rocksdb-engine.ts';

type Call = { readonly id: number; readonly method: RemoteMethod; readonly parameters: readonly unknown[] };
type Reply = { readonly id: number; readonly value?: unknown; readonly error?: string };
type RemoteMethod = Exclude<keyof Engine, 'snapshot' | 'pages' | 'reclaim'>;

export type EngineProcess = { readonly engine: Engine; readonly child: ChildProcess };

/** @throws Error with the engine's message if it cannot be opened */
export async function startEngineProcess(directory: string): Promise<EngineProcess> {
  const child = fork(new URL(import.meta.url), [directory], { serialization: 'advanced' });
  const waiting = new Map<number, PromiseWithResolvers<unknown>>();
  const opened = Promise.withResolvers<unknown>();
  waiting.set(0, opened);
  child.on('message', ({ id, value, error }: Reply) => {
    if (error === undefined) waiting.get(id)?.resolve(value);
    else waiting.get(id)?.reject(new Error(error));
    waiting.delete(id);
  });
  child.on('exit', () => {
    for (const { reject } of waiting.values()) reject(new Error('the process of the engine has ended'));
  });
  let lastId = 0;
  const call = (method: RemoteMethod, ...parameters: unknown[]): Promise<never> => {
    const respond = Promise.withResolvers<unknown>();
    waiting.set(++lastId, respond);
    child.send({ id: lastId, method, parameters } satisfies Call);
    return respond.promise as Promise<never>;
  };
  await opened.promise;
  const engine: Engine = {
    get: (key) => call('get', key),
    getMany: (keys) => call('getMany', keys),
    scan: (range, options) => call('scan', range, options),
    write: (batch) => call('write', batch),
    flush: () => call('flush'),
    sizeBytes: () => call('sizeBytes'),
    snapshot: notAcrossProcesses,
    yieldTurn: notAcrossProcesses,
    pages: notAcrossProcesses,
    reclaim: notAcrossProcesses,
    close: async () => {
      await call('close');
      child.disconnect();
      await once(child, 'exit');
    },
  };
  return { engine, child };
}

function notAcrossProcesses(): never {
  throw new Error('not across processes');
}

async function serve(directory: string): Promise<void> {
  const respond = (message: Reply): void => void process.send!(message);
  let engine: Engine;
  try {
    engine = await openRocksDbEngine(directory);
  } catch (error) {
    respond({ id: 0, error: String(error) });
    process.disconnect!();
    return;
  }
  process.on('message', ({ id, method, parameters }: Call) => {
    const outcome = (engine[method] as (...all: readonly unknown[]) => Promise<unknown>)(...parameters);
    outcome.then(
      (value) => respond({ id, value }),
      (error: unknown) => respond({ id, error: String(error) }),
    );
  });
  respond({ id: 0 });
}

if (import.meta.main) await serve(process.argv[2]!);
