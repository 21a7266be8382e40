import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { temporaryDirectory } from '../test/harness/temporary-directory.ts';
import { readNewPassword } from './password.ts';

test('a new password keeps its stray whitespace, with a warning', async (t) => {
  await using directory = await temporaryDirectory();
  const file = `${directory.path}/password`;
  for (const [text, password, warningCount] of [
    ['two words\r\n', 'two words', 0],
    ['secret\n\n', 'secret\n', 1],
    ['secret \n', 'secret ', 1],
  ] as const) {
    await writeFile(file, text);
    const warn = t.mock.fn();
    assert.equal(await readNewPassword(file, warn), password);
    assert.equal(warn.mock.callCount(), warningCount);
  }
});
