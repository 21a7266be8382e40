/** Tests that every documented name of the last release still exists. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { lastRelease } from '../../../tools/release/releases.ts';
import { releasedTree } from '../released-tree.ts';
import { wordsOf, wordsOfManual } from './manual.ts';
import { offers } from './public-interfaces.ts';

const PRESENT = fileURLToPath(new URL('../../..', import.meta.url));
const tree = await releasedTree(lastRelease);
const manual = wordsOfManual(tree);

for (const [what, namesOf] of Object.entries(offers)) {
  test(`${what} that ${lastRelease.version} documented still exists`, async () => {
    const released = (await namesOf(tree)).filter((name) => wordsOf(name).every((word) => manual.has(word)));
    assert.ok(released.length > 0);
    const present = new Set(await namesOf(PRESENT));
    assert.deepEqual(
      released.filter((name) => !present.has(name)),
      [],
      'lost',
    );
  });
}
