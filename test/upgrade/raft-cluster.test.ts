/** Tests that a RaftCluster created with the last release has the same meaning for the current operator. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { templateHash } from '../../operator/resources/pod-template.ts';
import { anySpec, clusterOf, desired } from '../../operator/resources/testing/specs.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import fc from '../fast-check.ts';
import { releasedTree } from './released-tree.ts';
import { testSpecMeaning } from './spec-meaning.ts';

testSpecMeaning(lastRelease);

test(`with an unchanged image, an operator upgrade restarts only members of ${lastRelease.version} with optional client certificates`, async () => {
  const file = pathToFileURL(join(await releasedTree(lastRelease), 'operator/resources/pod-template.ts'));
  const released = (await import(file.href)) as { templateHash: typeof templateHash };
  await fc.assert(
    fc.property(anySpec, fc.constantFrom('Voters', 'Readers'), (spec, set) => {
      const cluster = { ...clusterOf(), spec };
      const isChanged = templateHash(cluster, desired, set) !== released.templateHash(cluster, desired, set);
      assert.equal(isChanged, spec.tls.client.clientCertificates === 'Optional');
    }),
  );
});
