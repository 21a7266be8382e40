// @test {"needs": ["go"]}
import { testLongLivedCalls } from './driver.ts';

testLongLivedCalls(['removal', 'transfer']);
