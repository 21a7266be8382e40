/** Tests that a RaftCluster that was made with a release means the same to this version's operator. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { raftClusterSpec } from '../../operator/api/spec.ts';
import { templateHash } from '../../operator/resources/pod-template.ts';
import { anySpec, clusterOf, desired } from '../../operator/resources/testing/specs.ts';
import { releaseName } from '../../tools/release/releases.ts';
import fc from '../fast-check.ts';
import { releasedTree, releasesUnderTest } from './released-tree.ts';

for (const release of releasesUnderTest) {
  test(`what a RaftCluster of ${releaseName(release)} says, and leaves unsaid, means the same`, async () => {
    const file = pathToFileURL(join(await releasedTree(release), 'operator/api/spec.ts'));
    const released = ((await import(file.href)) as { raftClusterSpec: typeof raftClusterSpec }).raftClusterSpec;
    assert.partialDeepStrictEqual(raftClusterSpec.parse({}), released.parse({}));
    fc.assert(
      fc.property(anySpec, (any) => {
        const stored = released.safeParse(any);
        // What the release has refused is in no cluster of it.
        fc.pre(stored.success);
        assert.partialDeepStrictEqual(raftClusterSpec.parse(stored.data), stored.data);
      }),
    );
  });
  test(`an upgrade of the operator restarts no member of ${releaseName(release)} whose image stays`, async () => {
    const file = pathToFileURL(join(await releasedTree(release), 'operator/resources/pod-template.ts'));
    const released = (await import(file.href)) as { templateHash: typeof templateHash };
    fc.assert(
      fc.property(anySpec, fc.constantFrom('Voters', 'Readers'), (spec, set) => {
        const cluster = { ...clusterOf(), spec };
        assert.equal(templateHash(cluster, desired, set), released.templateHash(cluster, desired, set));
      }),
    );
  });
}
