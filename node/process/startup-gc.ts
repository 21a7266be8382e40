/**
 * Frees the memory that a member needed only to start: sources, the log's segments as they were read, a connection to
 * each founder. V8 collects when memory is asked for, so in a process that rests it would stay. The collection stops
 * the member for 0.1 to 0.2 s, so it is made once, and not while clients wait.
 */
import type { Member } from '../server/types.ts';
import { exposeCollector } from './garbage-collector.ts';

/** How long to wait until everything that runs only once is over. */
const DELAY_MS = 500;
/** A process whose event loop works for more than this share of the time does not rest. */
const MOST_UTILIZATION_AT_REST = 0.25;

/** Collects garbage when the member first rests, each time that it has begun to serve. */
export function collectAfterStart(
  member: Pick<Member, 'onEvent'>,
  isServing: boolean,
  collect: () => void = () => exposeCollector()(),
): void {
  if (isServing) whenAtRest(collect);
  member.onEvent((event) => {
    if (event.kind === 'StateChanged' && event.state === 'Member') whenAtRest(collect);
  });
}

function whenAtRest(act: () => void): void {
  const before = performance.eventLoopUtilization();
  setTimeout(() => {
    if (performance.eventLoopUtilization(before).utilization <= MOST_UTILIZATION_AT_REST) act();
    else whenAtRest(act);
  }, DELAY_MS).unref();
}
