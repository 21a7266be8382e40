// @test {"releaseOnly": true}

/** Tests that the stored data of every release before the last one opens. */
import { releases } from '../../tools/release/releases.ts';
import { testSpecMeaning } from './spec-meaning.ts';
import { testStoredData } from './stored-data-tests.ts';

for (const release of releases.slice(0, -1)) {
  testStoredData(release);
  testSpecMeaning(release);
}
