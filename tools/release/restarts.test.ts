import assert from 'node:assert/strict';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { haveOtherTemplates } from './restarts.ts';

const root = path.join(import.meta.dirname, '../..');

/** Returns a copy of this tree in which one text of one file is replaced. */
function copyWith(t: TestContext, name: string, text: string, replacement: string): string {
  const copy = createTestDirectory(t);
  const parts = ['operator', 'platform/process', 'client', 'monitoring', 'charts', 'examples', 'package.json'];
  for (const part of parts) cpSync(path.join(root, part), path.join(copy, part), { recursive: true });
  symlinkSync(path.join(root, 'node_modules'), path.join(copy, 'node_modules'));
  const file = path.join(copy, name);
  const source = readFileSync(file, 'utf8');
  const changed = source.replace(text, replacement);
  assert.notEqual(changed, source);
  writeFileSync(file, changed);
  return copy;
}

test('members restart only if the operator generates a different pod template', async (t) => {
  assert.equal(await haveOtherTemplates(root, root), false);
  const copy = copyWith(t, 'operator/resources/security-context.ts', 'runAsUser: 65532', 'runAsUser: 65533');
  assert.equal(await haveOtherTemplates(root, copy), true);
});

test('a changed default restarts no member, because existing clusters have stored the old one', async (t) => {
  const copy = copyWith(t, 'operator/api/spec.ts', "cpu: '100m'", "cpu: '200m'");
  assert.equal(await haveOtherTemplates(root, copy), false);
});
