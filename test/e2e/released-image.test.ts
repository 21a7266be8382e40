// @test {"needs": ["kubernetes", "kubectl", "helm", "image-builder", "image-loader", "git-history"]}

/** Loads the release images, which upgrade-from-release.test.ts needs later. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releaseName } from '../../tools/release/releases.ts';
import { releasesOnKubernetes } from '../upgrade/released-tree.ts';
import { releasedImage } from './released-image.ts';

for (const release of releasesOnKubernetes) {
  test(`the image of ${releaseName(release)} is built or cached`, async () => {
    assert.match(await releasedImage(release), /:/);
  });
}
