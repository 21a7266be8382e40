import assert from 'node:assert/strict';
import { test } from 'node:test';
import { displayText } from './display-text.ts';

test('readable text is kept, and everything else is escaped or truncated', () => {
  const shown = (text: string): string => displayText(Buffer.from(text));
  assert.equal(shown('a/é 日本 🙂 <b>$&'), 'a/é 日本 🙂 <b>$&');
  assert.equal(shown('\x1b[2J\n\x7f\u009b\u202e\\x00'), String.raw`\x1b[2J\x0a\x7f\xc2\x9b\xe2\x80\xae\x5cx00`);
  assert.equal(displayText(Buffer.from('ff61eda080c3', 'hex')), String.raw`\xffa\xed\xa0\x80\xc3`);
  assert.equal(shown('k'.repeat(1 << 20)), `${'k'.repeat(128)}…`);
});
