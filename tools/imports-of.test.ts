import assert from 'node:assert/strict';
import { test } from 'node:test';
import { importsOf } from './imports-of.ts';

test('a string neither hides an import nor counts as one', () => {
  const source = [
    `const pattern = 'docs/*', text = "…… import('text')";`,
    `await import('value');`,
    `/** A comment. */ type Module = typeof import('type');`,
  ];
  assert.deepEqual(importsOf(source.join('\n')), [
    { specifier: 'value', line: 2 },
    { specifier: 'type', line: 3 },
  ]);
});
