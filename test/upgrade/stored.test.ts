/** Tests that the stored data of the last release opens. stored-earlier.test.ts covers the other releases. */
import { lastRelease } from '../../tools/release/releases.ts';
import { testStoredData } from './stored-data-tests.ts';

testStoredData(lastRelease);
