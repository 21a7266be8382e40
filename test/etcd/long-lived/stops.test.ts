// @test {"needs": ["go"]}
import { testLongLivedCalls } from './driver.ts';

testLongLivedCalls(['SIGTERM', 'SIGKILL']);
