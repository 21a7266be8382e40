// @test {"needs": ["kubernetes", "kubectl", "helm", "image-builder", "git-history"], "alwaysRunsInCi": true}

/** Builds the release images, which upgrade-from-release.test.ts needs later. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releaseName } from '../../tools/release/releases.ts';
import { releasesUnderTest } from '../upgrade/released-tree.ts';
import { releasedImage } from './released-image.ts';

for (const release of releasesUnderTest) {
  test(`the image of ${releaseName(release)} can still be built`, async () => {
    assert.match(await releasedImage(release), /:/);
  });
}
