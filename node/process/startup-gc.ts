/**
 * Frees the memory that a member needed only during startup: source code, log segment buffers, and connections to the
 * initial members. V8 collects only on allocation, so an idle process would keep that memory. The collection pauses the
 * member for 0.1 to 0.2 s, so it runs once, and only when the member is idle.
 */
import type { Member } from '../server/types.ts';
import { exposeCollector } from './garbage-collector.ts';

/** How long to wait for one-time startup work to finish. */
const DELAY_MS = 500;
/** The event loop utilization above which the process is not considered idle. */
const MAX_IDLE_UTILIZATION = 0.25;

/** Each time the member starts serving, collects garbage once as soon as it is idle. */
export function collectAfterStart(
  member: Pick<Member, 'onEvent'>,
  isServing: boolean,
  collect: () => void = () => exposeCollector()(),
): void {
  if (isServing) whenIdle(collect);
  member.onEvent((event) => {
    if (event.kind === 'StateChanged' && event.state === 'Member') whenIdle(collect);
  });
}

function whenIdle(act: () => void): void {
  const before = performance.eventLoopUtilization();
  setTimeout(() => {
    if (performance.eventLoopUtilization(before).utilization <= MAX_IDLE_UTILIZATION) act();
    else whenIdle(act);
  }, DELAY_MS).unref();
}
