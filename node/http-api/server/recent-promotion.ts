/**
 * A member that was frozen while its standby cluster was promoted finds old writes in its sockets. Their clients have
 * given up, and retried them on the source, so they must not be applied again. Such a request is followed by the end of
 * its connection or stream, which the member only has to read before it proposes the write.
 */
import { setImmediate } from 'node:timers/promises';
import type { Replication } from '../../store/commands/index.ts';

/** Far longer than a member takes to read the requests that have waited for it. */
const BACKLOG_MS = 60_000;

export class RecentPromotion {
  #epoch: number | null = null;
  /** The time of the promotion itself says nothing about when this member woke up. */
  #firstSeenMs = 0;

  /** Whether this member has only recently seen its first write since the promotion. */
  isRecent({ role }: Replication): boolean {
    if (role.state !== 'Promoted') return false;
    if (role.promotion.epoch !== this.#epoch) {
      this.#epoch = role.promotion.epoch;
      this.#firstSeenMs = performance.now();
    }
    return performance.now() - this.#firstSeenMs < BACKLOG_MS;
  }
}

/** Resolves after the event loop has polled all sockets once more. The first iteration may be past its poll. */
export async function pollSockets(): Promise<void> {
  await setImmediate();
  await setImmediate();
}
