import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRevisions } from './revisions.ts';
import { ChangedKeys, undoCommands } from './undo.ts';

const options = { endpoints: ['http://m1:2379'], timeout: 1 };
const selection = { key: 'a', isPrefix: false };

function undoOf(...keys: (string | Buffer)[]): string {
  const changed = new ChangedKeys();
  for (const key of keys) changed.add(Buffer.from(key));
  const [command] = undoCommands(parseRevisions('7'), changed.selection(), options);
  return command!.replace('quorate revert 7 ', '').replace('--endpoints=http://m1:2379', '…');
}

test('the undo selects the narrowest key or prefix', () => {
  assert.equal(undoOf('a/b', 'a/b'), 'a/b …');
  assert.equal(undoOf('a/b', 'a/bc'), 'a/b --prefix …');
  assert.equal(undoOf('a/bc', 'a/b'), 'a/b --prefix …');
  assert.equal(undoOf('a/b', 'a/c', 'a/b'), 'a/ --prefix …');
  assert.equal(undoOf('a', 'b'), '--all …');
});

test('the undo can be typed, whatever the keys', () => {
  assert.equal(undoOf('a/é', 'a/è'), 'a/ --prefix …');
  assert.equal(undoOf(Buffer.from([0x61, 0xff, 0x62])), 'a --prefix …');
  assert.equal(undoOf('a\nb'), 'a --prefix …');
  assert.equal(undoOf("-it's $HOME"), `… -- '-it'\\''s $HOME'`);
});

test('the undo names the user and absolute files, but no password', () => {
  const user = { name: 'ann', password: 'secret' };
  assert.deepEqual(undoCommands(parseRevisions('7'), selection, { ...options, user, ca: 'ca.pem', key: '/my key' }), [
    `quorate revert 7 a --endpoints=http://m1:2379 --user=ann --ca=${process.cwd()}/ca.pem '--key=/my key'`,
  ]);
});

test('a list that is too long for one argument becomes several commands, newest first', () => {
  const all = Array.from({ length: 30_001 }, (_, index) => 1e12 + 2 * index);
  const lists = undoCommands(parseRevisions(all.join()), selection, options).map((command) => command.split(' ')[2]!);
  assert.ok(lists.every(({ length }) => length < 128 * 1024));
  assert.equal(lists.toReversed().join(), all.join());
});
