/**
 * Frees the memory that a member needed only to start: sources, the log's segments as they were read, a connection to
 * each founder. V8 collects when memory is asked for, so in a process that rests it would stay. After a load there is no such
 * collection: what would then be worth freeing is V8's young generation, and the member would stand still for 0.1 to 0.2 s.
 */
import type { Member } from '../server/types.ts';
import { exposeCollector } from './collector.ts';

/** How long to wait until everything that runs only once is over. */
const DELAY_MS = 500;
/** A process whose event loop works for more than this share of the time does not rest. */
const MOST_UTILIZATION_AT_REST = 0.25;
/** A member that has not come to rest by then has a load, under which V8 collects by itself. */
const MOST_LOOKS = 10;

/** Collects garbage each time that the member begins to serve, unless clients would wait for that. */
export function collectAfterStart(member: Pick<Member, 'onEvent'>, isServing: boolean): void {
  if (isServing) collectAtRest(MOST_LOOKS);
  member.onEvent((event) => {
    if (event.kind === 'StateChanged' && event.state === 'Member') collectAtRest(MOST_LOOKS);
  });
}

function collectAtRest(looks: number): void {
  const before = performance.eventLoopUtilization();
  setTimeout(() => {
    if (performance.eventLoopUtilization(before).utilization <= MOST_UTILIZATION_AT_REST) exposeCollector()();
    else if (looks > 1) collectAtRest(looks - 1);
  }, DELAY_MS).unref();
}
