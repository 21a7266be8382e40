import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { test } from 'node:test';
import { isConsentTyped } from './consent.ts';

test('only the word yes confirms', async () => {
  for (const [typed, isConsent] of [
    ['yes\n', true],
    [' yes \n', true],
    ['y\n', false],
    ['\nyes\n', false],
    ['', false],
  ] as const) {
    assert.equal(await isConsentTyped('Go on?', Readable.from([typed])), isConsent, JSON.stringify(typed));
  }
});

test('stops reading after the reply, so that the process can exit', async () => {
  const terminal = new PassThrough();
  terminal.write('yes\n');
  assert.equal(await isConsentTyped('Go on?', terminal), true);
  assert.equal(terminal.isPaused(), true);
});
