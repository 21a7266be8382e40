// @test {"suite": "integration", "releaseOnly": true}

/** Repeats the client's tests of retries, locks and watches, with `nodeFetch` in place of `fetch`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, test } from 'node:test';

const FILES = [
  'calls/caller.test.ts',
  'calls/login.test.ts',
  'calls/progress.test.ts',
  'calls/member-result.test.ts',
  'client.test.ts',
  'locks/election.test.ts',
  'locks/lock-ownership.test.ts',
  'locks/lock.test.ts',
  'watches/cursor.test.ts',
  'watches/follow.test.ts',
  'watches/interruptible.test.ts',
  'watches/watch.test.ts',
];
const FILE_TIMEOUT_MS = 5 * 60_000;

// The files mostly wait for timers.
describe('with nodeFetch', { concurrency: 2 }, () => {
  for (const file of FILES) {
    test(file, { timeout: 2 * FILE_TIMEOUT_MS }, async () => {
      // Remove this variable, or the child would report to this test's runner instead of printing text.
      const { NODE_TEST_CONTEXT: _, ...env } = process.env;
      const child = spawn(
        process.execPath,
        [`--import=${import.meta.resolve('../testing/transport.ts')}`, '--test-reporter=tap', file],
        {
          cwd: join(import.meta.dirname, '..'),
          env: { ...env, QUORATE_TEST_TRANSPORT: 'nodeFetch' },
          timeout: FILE_TIMEOUT_MS,
        },
      );
      const [stdout, stderr, [code]] = await Promise.all([
        text(child.stdout),
        text(child.stderr),
        once(child, 'close'),
      ]);
      assert.equal(code, 0, stdout + stderr);
      assert.match(stdout, /^# pass [1-9]/m);
    });
  }
});
