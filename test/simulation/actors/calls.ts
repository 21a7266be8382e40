/** A request to a member, as an external client sees it over a connection. */

import { DataDamaged, LogFailed } from '../../../node/data-directory/errors.ts';
import type { LocalMember } from '../../../node/server/member.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { Machine } from '../machine/machine.ts';
import type { World } from '../world.ts';

export type Reply<T> =
  | { readonly kind: 'Answered'; readonly value: T }
  /** The request is guaranteed to have no effect, now or later. */
  | { readonly kind: 'Refused'; readonly code: string }
  | { readonly kind: 'Unknown'; readonly code: string };

/** Longer than any request's own timeout. */
export const MAX_WAIT_MS = 6_000;

/** Error codes that guarantee that the request has no effect. */
const WITHOUT_EFFECT: ReadonlySet<string> = new Set([
  'no_leader',
  'not_leader',
  'not_ready',
  'parked',
  'stopping',
  'overloaded',
  'no_space',
  'too_large',
  'invalid_request',
  'limit_reached',
  'rate_limited',
  'unauthenticated',
  'permission_denied',
]);

/**
 * Calls a member. Never rejects: the connection breaks if the process dies, and the caller gives up after `maxWaitMs`.
 */
export function call<T>(
  world: World,
  machine: Machine,
  maxWaitMs: number,
  ask: (member: LocalMember) => Promise<T>,
): Promise<Reply<T>> {
  const { scheduler, random } = world;
  const { promise, resolve } = Promise.withResolvers<Reply<T>>();
  const process = machine.process;
  const hop = (): number => random.between(0.05, 1);
  const respond = (value: Reply<T>): void => void scheduler.after(hop(), () => resolve(value));
  if (process?.member == null) {
    respond({ kind: 'Refused', code: 'unreachable' });
    return promise;
  }
  const { life, member } = process;
  scheduler.after(hop(), () => {
    if (!life.isAlive) {
      respond({ kind: 'Refused', code: 'unreachable' });
      return;
    }
    const forget = life.onDeath(() => respond({ kind: 'Unknown', code: 'connection lost' }));
    const timeout = scheduler.after(maxWaitMs, () => respond({ kind: 'Unknown', code: 'no answer' }));
    void promise.then(() => {
      forget();
      scheduler.cancel(timeout);
    });
    life.deliver(() => {
      // Drop the response if the process has just been killed.
      ask(member).then(
        (value) => life.isAlive && respond({ kind: 'Answered', value }),
        (error: unknown) => {
          if (!life.isAlive) return;
          if ((isDiskError(error) && machine.mayDiskFail) || (error instanceof DataDamaged && machine.isDamaged)) {
            respond({ kind: 'Unknown', code: 'disk error' });
            return;
          }
          // A slow watch may be reading history from the state that a snapshot replaces. It fails and is resumed.
          if (machine.mirror.isInstalling && !(error instanceof RequestError)) {
            world.count('requests broken by a snapshot');
            respond({ kind: 'Unknown', code: 'state replaced' });
            return;
          }
          if (!(error instanceof RequestError)) {
            world.fail(
              `${machine.name} answered a request with ${error instanceof Error ? error.stack : String(error)}`,
            );
            return;
          }
          respond({ kind: WITHOUT_EFFECT.has(error.code) ? 'Refused' : 'Unknown', code: error.code });
        },
      );
    });
  });
  return promise;
}

/** Sleeps in simulated time. For actors that do not run on a machine. */
export function sleep(world: World, delayMs: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  world.scheduler.after(delayMs, resolve);
  return promise;
}

/** Whether an injected disk fault can explain an error. */
export function isDiskError(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException).code ?? '';
  return error instanceof LogFailed || code === 'EIO' || code === 'ENOSPC';
}
