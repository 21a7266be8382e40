import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

test('the process stays alive while a stopping member waits only for its clock', () => {
  const script = `
    import { systemClock } from '../runtime/clock.ts';
    import { shutDown } from './shut-down.ts';
    const stop = () => new Promise((resolve) => systemClock.after(100, resolve));
    await shutDown({ replica: null, stop }, null, 0);
    console.log('stopped');`;
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const;
  assert.equal(execFileSync(process.execPath, ['--input-type=module', '--eval', script], options), 'stopped\n');
});
