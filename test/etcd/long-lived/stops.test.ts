// @test {"needs": ["go"], "alwaysRunsInCi": true}
import { testLongLivedCalls } from './driver.ts';

testLongLivedCalls(['SIGTERM', 'SIGKILL']);
