import assert from 'node:assert/strict';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { haveOtherTemplates } from './restarts.ts';

const root = path.join(import.meta.dirname, '../..');

test('members restart only if the operator generates a different pod template', async (t) => {
  const copy = createTestDirectory(t);
  const parts = ['operator', 'platform/process', 'client', 'monitoring', 'charts', 'examples', 'package.json'];
  for (const part of parts) cpSync(path.join(root, part), path.join(copy, part), { recursive: true });
  symlinkSync(path.join(root, 'node_modules'), path.join(copy, 'node_modules'));
  assert.equal(await haveOtherTemplates(root, root), false);

  const file = path.join(copy, 'operator/resources/security-context.ts');
  const source = readFileSync(file, 'utf8');
  const changed = source.replace('runAsUser: 65532', 'runAsUser: 65533');
  assert.notEqual(changed, source);
  writeFileSync(file, changed);
  assert.equal(await haveOtherTemplates(root, copy), true);
});
