/** Runs a whole member in this process, on a real disk and real ports, which costs a small part of starting one. */
import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Config } from '../../node/config/config.ts';
import { runConfiguredMember } from '../../node/main.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';

export type RunningMember = {
  readonly url: string;
  /** Signals only this member. Resolves to its exit code. */
  stop(): Promise<number>;
  untilLogged(event: string): Promise<void>;
};

/** Resolves when the member has logged `event`. It stops when the test ends. */
export async function runMember(t: TestContext, config: Config, event = 'ready'): Promise<RunningMember> {
  const directory = await temporaryDirectory();
  const logFile = join(directory.path, 'log');
  const log = openSync(logFile, 'a');
  const others = process.listeners('SIGTERM');
  const exitCode = runConfiguredMember(config, {
    openLogOutputs: () => [log],
    onStart: () => {},
    onReady: (write) => write('info', 'ready', {}),
  });
  const onSignal = process.listeners('SIGTERM').find((listener) => !others.includes(listener));
  assert.ok(onSignal !== undefined, 'the member handles SIGTERM from its start');
  const stop = (): Promise<number> => {
    if (process.listeners('SIGTERM').includes(onSignal)) {
      process.off('SIGTERM', onSignal).off('SIGINT', onSignal);
      const remaining = process.listeners('SIGTERM');
      onSignal('SIGTERM');
      // The member now waits for a second signal, which would end this process.
      for (const added of process.listeners('SIGTERM')) if (!remaining.includes(added)) process.off('SIGTERM', added);
    }
    return exitCode;
  };
  t.after(async () => {
    await stop();
    closeSync(log);
    await directory[Symbol.asyncDispose]();
  });
  let failure: unknown;
  exitCode.catch((error: unknown) => (failure = error));
  const readLog = (): string => readFileSync(logFile, 'utf8');
  const untilLogged = async (wanted: string): Promise<void> => {
    const hasLogged = (): boolean => {
      assert.ifError(failure);
      return readLog().includes(`"${wanted}"`);
    };
    await until(`the member logs ${wanted}`, hasLogged, { describeState: async () => readLog() });
  };
  await untilLogged(event);
  return { url: config.advertiseClientUrl, stop, untilLogged };
}
