/**
 * Frees the memory that a member needed only to start: sources, the log's segments as they were read, a connection to
 * each founder. V8 collects when memory is asked for, so in a process that rests it would stay. After a load there is no such
 * collection: what would then be worth freeing is V8's young generation, and the member would stand still for 0.1 to 0.2 s.
 */
import type { Member } from '../server/types.ts';
import { exposeCollector } from './collector.ts';

/** How long to wait until everything that runs only once is over. */
const DELAY_MS = 500;

/** Collects garbage each time that the member begins to serve. */
export function collectAfterStart(member: Pick<Member, 'onEvent'>, isServing: boolean): void {
  const collect = (): void => void setTimeout(() => exposeCollector()(), DELAY_MS).unref();
  if (isServing) collect();
  member.onEvent((event) => {
    if (event.kind === 'StateChanged' && event.state === 'Member') collect();
  });
}
