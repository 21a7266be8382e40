// @test {"releaseOnly": true}

/** The cases that corruption.test.ts leaves out. */
import { testDivergedRevision, testFlippedBit } from './corruption.ts';

testFlippedBit('recent');
testDivergedRevision({ role: 'follower', side: 'behind', isBusy: false });
testDivergedRevision({ role: 'leader', side: 'ahead', isBusy: false });
testDivergedRevision({ role: 'follower', side: 'ahead', isBusy: true });
