/** Schedules work that belongs to several callers. */

type Modules = {
  'node:async_hooks': { AsyncLocalStorage: { snapshot(): (task: () => void) => void } };
  'node:timers/promises': { scheduler: { yield(): Promise<void> } };
};
type ServerRuntime = { process: { getBuiltinModule<Name extends keyof Modules>(name: Name): Modules[Name] } };

/**
 * Runs a callback at the end of the current event loop iteration. It runs in the asynchronous context that loaded the
 * client, so that a tracer or another hook below `fetch` does not take a batch for its first caller's request.
 */
export const afterIteration: (callback: () => void) => void = chooseScheduler();

function chooseScheduler(): (callback: () => void) => void {
  try {
    const { process } = globalThis as unknown as ServerRuntime;
    // Unlike `setImmediate`, the scheduler is not replaced by the fake timers of an application's tests.
    const { scheduler } = process.getBuiltinModule('node:timers/promises');
    const runOutsideCallers = process.getBuiltinModule('node:async_hooks').AsyncLocalStorage.snapshot();
    if (typeof scheduler.yield === 'function')
      return (callback) => runOutsideCallers(() => void scheduler.yield().then(callback));
  } catch {
    // Browsers and some edge runtimes lack the modules.
  }
  // A timer can be throttled to a second.
  return (callback) => void Promise.resolve().then(callback);
}
