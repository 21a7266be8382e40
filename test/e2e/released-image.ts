/** Builds a release's image from its own sources and loads it onto the nodes, once per Kubernetes cluster. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Release, releaseName } from '../../tools/release/releases.ts';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';
import { releasedTree } from '../upgrade/released-tree.ts';
import { e2eSetting } from './environment.ts';
import { command } from './kubectl.ts';

/** Returns the image's name and tag once it is available on every node. */
export async function releasedImage(release: Release): Promise<string> {
  const image = `localhost/quorate:${releaseName(release)}`;
  const tree = await releasedTree(release);
  const uid = ['get', 'namespace', 'kube-system', '--output', 'jsonpath={.metadata.uid}'];
  const cluster = await command('kubectl', ['--context', e2eSetting('CONTEXT'), ...uid]);
  // The marker file records which cluster has the image. A recreated cluster with the same name does not have it.
  const note = path.join(cacheDirectory, `image-${release.commit}`);
  if (existsSync(note) && readFileSync(note, 'utf8') === cluster) return image;
  await command(e2eSetting('BUILD_IMAGE'), [tree, image]);
  writeFileSync(note, cluster);
  return image;
}
