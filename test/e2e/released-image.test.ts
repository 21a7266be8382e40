// @test {"needs": ["kubernetes", "kubectl", "helm", "image-builder", "image-loader", "git-history"], "releaseOnly": true}

/** Loads the last release's image, which upgrade-from-release.test.ts needs later. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lastRelease } from '../../tools/release/releases.ts';
import { releasedImage } from './released-image.ts';

test(`the image of ${lastRelease.version} is built or cached`, async () => {
  assert.match(await releasedImage(lastRelease), /:/);
});
