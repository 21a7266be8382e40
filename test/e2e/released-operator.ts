import path from 'node:path';
import type { TestContext } from 'node:test';
import type { Release } from '../../tools/release/releases.ts';
import { releasedTree } from '../upgrade/released-tree.ts';
import { installOperator } from './operator.ts';
import type { RaftClusterUnderTest } from './raft-cluster.ts';
import { releasedImage } from './released-image.ts';

/** Replaces the operator with that of a release until the test ends. @returns the release's image */
export async function installRelease(t: TestContext, cluster: RaftClusterUnderTest, release: Release): Promise<string> {
  const { image, context } = cluster.environment;
  const released = await releasedImage(release);
  t.after(() => installOperator(context, image));
  await installOperator(context, released, [], path.join(await releasedTree(release), 'charts/quorate'));
  return released;
}
