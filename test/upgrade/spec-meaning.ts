/** The test that a RaftCluster created with a release has the same meaning for the current operator. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { raftClusterSpec } from '../../operator/api/spec.ts';
import { anySpec } from '../../operator/resources/testing/specs.ts';
import { type Release, releaseName } from '../../tools/release/releases.ts';
import fc from '../fast-check.ts';
import { releasedTree } from './released-tree.ts';

export function testSpecMeaning(release: Release): void {
  test(`the explicit and default fields of a RaftCluster of ${releaseName(release)} keep their meaning`, async () => {
    const file = pathToFileURL(join(await releasedTree(release), 'operator/api/spec.ts'));
    const released = ((await import(file.href)) as { raftClusterSpec: typeof raftClusterSpec }).raftClusterSpec;
    // The API server stores the defaults in the object, so only new clusters get the higher memory request.
    const defaults = released.parse({});
    assert.partialDeepStrictEqual(raftClusterSpec.parse(defaults), defaults);
    const resources = { ...defaults.resources, requests: { ...defaults.resources.requests, memory: '512Mi' } };
    assert.partialDeepStrictEqual(raftClusterSpec.parse({}), { ...defaults, resources });
    await fc.assert(
      fc.property(anySpec, (any) => {
        const stored = released.safeParse(any);
        // A spec that the release rejects cannot exist in its clusters.
        fc.pre(stored.success);
        assert.partialDeepStrictEqual(raftClusterSpec.parse(stored.data), stored.data);
      }),
    );
  });
}
