/** Tests that the standbys of the last release open. stored-variants.test.ts covers the other releases. */
import { lastRelease } from '../../tools/release/releases.ts';
import { testStoredStandbys } from './stored-data-tests.ts';

testStoredStandbys(lastRelease);
