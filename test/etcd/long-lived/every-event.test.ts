// @test {"needs": ["go"], "releaseOnly": true}
import { ROWS, testLongLivedCalls } from './driver.ts';

testLongLivedCalls(ROWS);
