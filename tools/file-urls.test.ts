import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';

const root = path.join(import.meta.dirname, '..');

test('no URL pathname is used as a file path, since it encodes spaces and accents', () => {
  const files = globSync(
    '{node,platform,operator,client,cli,backup,standby,kubectl,test,examples,bench,tools,bin,monitoring}/**/*.{ts,cjs,js}',
    {
      cwd: root,
      exclude: ['**/node_modules/**'],
    },
  );
  const wrong = files.filter((file) =>
    /import\.meta\.url\)\.pathname/.test(readFileSync(path.join(root, file), 'utf8')),
  );
  assert.ok(files.length > 500);
  assert.deepEqual(wrong, []);
});
