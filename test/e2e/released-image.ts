/** The image of a release, built from its own sources and given to the nodes, once for each cluster. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Release, releaseName } from '../../tools/release/releases.ts';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';
import { releasedTree } from '../upgrade/released-tree.ts';
import { e2eSetting } from './environment.ts';
import { command } from './kubectl.ts';

/** The image's name and tag, once every node can start it. */
export async function releasedImage(release: Release): Promise<string> {
  const image = `localhost/quorate:${releaseName(release)}`;
  const tree = await releasedTree(release);
  const uid = ['get', 'namespace', 'kube-system', '--output', 'jsonpath={.metadata.uid}'];
  const cluster = await command('kubectl', ['--context', e2eSetting('CONTEXT'), ...uid]);
  // A note that says which cluster has the image: a new one under the same name has none.
  const note = path.join(cacheDirectory, `image-${release.commit}`);
  if (existsSync(note) && readFileSync(note, 'utf8') === cluster) return image;
  await command(e2eSetting('BUILD_IMAGE'), [tree, image]);
  writeFileSync(note, cluster);
  return image;
}
