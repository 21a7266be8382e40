import assert from 'node:assert/strict';
import { globSync, readFileSync, statSync } from 'node:fs';
import { test } from 'node:test';
import { findTests } from './find-tests.ts';
import { groupOf, matches } from './groups.ts';
import { classify } from './suites.ts';

const tests = findTests();

test('the last pattern that matches a path decides', () => {
  const patterns = ['docs/', '*.md', '!docs/guides/', 'docs/guides/a.'];
  const paths = ['docs/a.png', 'client/README.md', 'docs/guides/b.md', 'docs/guides/a.md', 'test/docs/a.ts'];
  assert.deepEqual(
    paths.map((path) => matches(patterns, path)),
    [true, true, false, true, false],
  );
});

test('every file is an input of a releaseOnly file, and of a file that no group lists', () => {
  assert.deepEqual(groupOf(classify('test/new/a.test.ts', { suite: 'compat' }, undefined))!.irrelevant, []);
  assert.deepEqual(
    groupOf(classify('test/e2e/a.test.ts', { suite: 'e2e', releaseOnly: true }, undefined))!.irrelevant,
    [],
  );
});

test('every pattern of a group selects a test file', () => {
  for (const pattern of [...new Set(tests.map(groupOf))].flatMap((group) => group?.tests ?? [])) {
    assert.ok(
      tests.some(({ path }) => matches([pattern.replace(/^!/, '')], path)),
      pattern,
    );
  }
});

// `.ci/run` builds the image in the checkout, where a read of an irrelevant path would succeed.
test("the image's sources are inputs of every group that runs the image", () => {
  const included = readFileSync('.dockerignore', 'utf8').match(/(?<=^!).*/gm)!;
  const sources = globSync(
    [...included, 'tools/image', 'tools/archive'].flatMap((path) => [path, `${path}/**`]),
  ).filter((file) => statSync(file).isFile() && !/\.test\.ts(\.snapshot)?$|^client\/README\.md$/.test(file));
  assert.ok(sources.includes('operator/main.ts'));
  for (const group of new Set(tests.filter(({ suite }) => suite === 'e2e' || suite === 'docker').map(groupOf))) {
    assert.deepEqual(
      sources.filter((file) => matches(group!.irrelevant, file)),
      [],
    );
  }
});
