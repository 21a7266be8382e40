// @test {"needs": ["go"], "releaseOnly": true}
import { testLongLivedCalls } from './driver.ts';

testLongLivedCalls(['removal', 'transfer']);
