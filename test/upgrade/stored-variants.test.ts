// @test {"releaseOnly": true}

/** Tests the stored data that captured/ lacks: the older formats of each release, its standbys and its RaftClusters. */
import { releases } from '../../tools/release/releases.ts';
import { testSpecMeaning } from './spec-meaning.ts';
import { testStoredFormats, testStoredStandbys } from './stored-data-tests.ts';

for (const release of releases) testStoredFormats(release);

// stored-standbys.test.ts and raft-cluster.test.ts cover the last release.
for (const release of releases.slice(0, -1)) {
  testStoredStandbys(release);
  testSpecMeaning(release);
}
