import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NewerFormat } from '../../node/data-directory/errors.ts';
import { UnknownEntry } from '../../node/store/commands/errors.ts';
import { messageOf } from './report-error.ts';

const texts = { expected: new Set<string>(), hintFor: () => null };

test('data of a newer version is reported in one line, and a bug with its stack trace', () => {
  for (const error of [new NewerFormat('the snapshot', 99, 9), new UnknownEntry('command kind', 99)])
    assert.equal(messageOf(error, texts), error.message);
  assert.match(messageOf(new TypeError('a bug'), texts), /\n +at /);
});
