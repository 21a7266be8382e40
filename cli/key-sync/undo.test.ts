import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ChangedKeys, describeUndo } from './undo.ts';

function undoOf(...keys: (string | Buffer)[]): string {
  const changed = new ChangedKeys();
  for (const key of keys) changed.add(Buffer.from(key));
  return describeUndo(changed, 7, []).replace('to undo: quorate rewind ', '');
}

test('the undo selects the narrowest key or prefix', () => {
  assert.equal(undoOf('a/b', 'a/b'), 'a/b --to 7');
  assert.equal(undoOf('a/b', 'a/bc'), 'a/b --prefix --to 7');
  assert.equal(undoOf('a/bc', 'a/b'), 'a/b --prefix --to 7');
  assert.equal(undoOf('a/b', 'a/c', 'a/b'), 'a/ --prefix --to 7');
  assert.match(undoOf('a', 'b'), /^the keys have no common prefix; .* revision 7$/);
});

test('the undo can be typed, whatever the keys', () => {
  assert.equal(undoOf('a/é', 'a/è'), 'a/ --prefix --to 7');
  assert.equal(undoOf(Buffer.from([0x61, 0xff, 0x62])), 'a --prefix --to 7');
  assert.equal(undoOf('a\nb'), 'a --prefix --to 7');
  assert.equal(undoOf("-it's $HOME"), `--to 7 -- '-it'\\''s $HOME'`);
});
