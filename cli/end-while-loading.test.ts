import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';

/** Exit code 3 means that the loaded program received the signal, and 4 that no handler did. */
async function exitCode(load: string): Promise<number> {
  const program = `
    import { endWhileLoading } from ${JSON.stringify(new URL('./end-while-loading.ts', import.meta.url))};
    const run = () => new Promise((resolve) => {
      process.once('SIGTERM', () => process.exit(3));
      process.once('SIGUSR2', () => process.exit(4));
      process.kill(process.pid, 'SIGUSR2');
      setInterval(() => {}, 1000);
    });
    const killed = () => process.kill(process.pid, 'SIGTERM');
    await endWhileLoading(async () => { ${load} });`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], { stdio: 'inherit' });
  const [code] = await once(child, 'exit');
  return code as number;
}

test('SIGTERM ends a program during startup', async () => {
  assert.equal(await exitCode('killed(); await new Promise(() => setInterval(() => {}, 1000));'), 0);
});

test('SIGTERM at the end of startup reaches the loaded program', async () => {
  assert.equal(await exitCode('killed(); return run;'), 3);
});

test('without a signal, the loaded program keeps running', async () => {
  assert.equal(await exitCode('return run;'), 4);
});
