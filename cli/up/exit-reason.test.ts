import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exitReasonIn } from './exit-reason.ts';

test('finds the exit reason in every kind of log line', () => {
  const info = '{"level":"info","event":"serving"}\n';
  const fatal = JSON.stringify({
    level: 'error',
    event: 'fatal',
    error: 'Error: Method not implemented.\n    at sync',
  });
  const thrown = 'file.js:1\n  throw\n  ^\n\nTypeError: it broke\n    at main (file.js:1:1)\n\nNode.js v26.15.0\n';
  assert.equal(exitReasonIn(`${info}quorate: --name is missing\n`), '--name is missing');
  assert.equal(exitReasonIn(`${info}${fatal}\n`), 'Error: Method not implemented.');
  assert.equal(exitReasonIn(`${info}${thrown}`), 'it broke');
  assert.equal(exitReasonIn(info), null);
});
