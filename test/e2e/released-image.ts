/** Builds a release's image from its own sources, once per machine, and loads it, once per Kubernetes cluster. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Release, releaseName } from '../../tools/release/releases.ts';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';
import { releasedTree } from '../upgrade/released-tree.ts';
import { e2eSetting } from './environment.ts';
import { command } from './kubectl.ts';

/** Returns the image's name and tag once it is available on every node. */
export async function releasedImage(release: Release): Promise<string> {
  const image = `localhost/quorate:${releaseName(release)}`;
  const uid = ['get', 'namespace', 'kube-system', '--output', 'jsonpath={.metadata.uid}'];
  const cluster = await command('kubectl', ['--context', e2eSetting('CONTEXT'), ...uid]);
  // The marker file records which cluster has the image. A recreated cluster with the same name does not have it.
  const note = path.join(cacheDirectory, `image-${release.commit}`);
  if (existsSync(note) && readFileSync(note, 'utf8') === cluster) return image;
  const archive = `${note}.tar`;
  if (existsSync(archive)) {
    await command(e2eSetting('LOAD_IMAGE'), [archive]);
  } else {
    // An interrupted build must leave nothing under the final name.
    const partial = `${archive}.${crypto.randomUUID()}`;
    await command(e2eSetting('BUILD_IMAGE'), [await releasedTree(release), image, partial]);
    renameSync(partial, archive);
  }
  writeFileSync(note, cluster);
  return image;
}
