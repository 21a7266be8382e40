import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ownerHint } from './file-owner-hint.ts';

const DIRECTORY = import.meta.dirname;

test('a permission error names the closest visible directory if another user owns it', () => {
  const { uid } = statSync(DIRECTORY);
  const path = join(DIRECTORY, 'member/quorate');
  assert.equal(
    ownerHint({ code: 'EACCES', path }, uid + 1),
    `; ${DIRECTORY} is owned by user ${uid}, but this process runs as user ${uid + 1}`,
  );
  assert.equal(ownerHint({ code: 'EACCES', path }, uid), '');
  assert.equal(ownerHint({ code: 'ENOENT', path }, uid + 1), '');
});
