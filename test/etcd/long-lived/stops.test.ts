// @test {"needs": ["go"]}

/** Covers each start mode, signal and role once. every-event.test.ts runs all combinations. */
import { ROWS, testLongLivedCalls } from './driver.ts';

testLongLivedCalls(
  ROWS.filter(({ server, event, role }) =>
    server === 'quorate node' ? event === 'SIGKILL' && role === 'follower' : event === 'SIGTERM' && role === 'leader',
  ),
);
