/**
 * Makes the image of a release while other tests wait for the cluster: upgrade-from-release.test.ts needs it, when
 * nothing else runs any more.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releases } from '../../tools/release/releases.ts';
import { releasedImage } from './released-image.ts';

for (const release of releases) {
  test(`the image of ${release.version} can still be built`, async () => {
    assert.match(await releasedImage(release), /:/);
  });
}
