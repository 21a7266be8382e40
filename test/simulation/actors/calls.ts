/** A request to a member from outside of the cluster, as a client over a connection experiences it. */
import type { LocalMember } from '../../../node/server/member.ts';
import { RequestError } from '../../../node/server/request-error.ts';
import { LogFailed } from '../../../node/storage/errors.ts';
import type { Machine } from '../machine/machine.ts';
import type { World } from '../world.ts';

export type Answer<T> =
  | { readonly kind: 'Answered'; readonly value: T }
  /** The request certainly has no effect, now or later. */
  | { readonly kind: 'Refused'; readonly code: string }
  | { readonly kind: 'Unknown'; readonly code: string };

/** Longer than any request may take by its own timeout. */
export const MAX_WAIT_MS = 6_000;

/** Errors that promise that nothing was done and nothing will be. */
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
]);

/**
 * Makes a call. It never rejects: the connection breaks when the process dies, and the caller gives up after
 * `maxWaitMs`.
 */
export function call<T>(
  world: World,
  machine: Machine,
  maxWaitMs: number,
  ask: (member: LocalMember) => Promise<T>,
): Promise<Answer<T>> {
  const { scheduler, random } = world;
  const { promise, resolve } = Promise.withResolvers<Answer<T>>();
  const process = machine.process;
  const hop = (): number => random.between(0.05, 1);
  const answer = (value: Answer<T>): void => void scheduler.after(hop(), () => resolve(value));
  if (process?.member == null) {
    answer({ kind: 'Refused', code: 'unreachable' });
    return promise;
  }
  const { life, member } = process;
  scheduler.after(hop(), () => {
    if (!life.isAlive) {
      answer({ kind: 'Refused', code: 'unreachable' });
      return;
    }
    const forget = life.onDeath(() => answer({ kind: 'Unknown', code: 'connection lost' }));
    const timeout = scheduler.after(maxWaitMs, () => answer({ kind: 'Unknown', code: 'no answer' }));
    void promise.then(() => {
      forget();
      scheduler.cancel(timeout);
    });
    life.deliver(() => {
      // Answers of a process that was killed in this very moment reach nobody.
      ask(member).then(
        (value) => life.isAlive && answer({ kind: 'Answered', value }),
        (error: unknown) => {
          if (!life.isAlive) return;
          if (isDiskError(error) && machine.mayDiskFail) {
            answer({ kind: 'Unknown', code: 'disk error' });
            return;
          }
          // A slow watch may read history of the very state that a snapshot replaces; it breaks off and is resumed.
          if (machine.mirror.isInstalling && !(error instanceof RequestError)) {
            world.count('requests broken by a snapshot');
            answer({ kind: 'Unknown', code: 'state replaced' });
            return;
          }
          if (!(error instanceof RequestError)) {
            world.fail(
              `${machine.name} answered a request with ${error instanceof Error ? error.stack : String(error)}`,
            );
            return;
          }
          answer({ kind: WITHOUT_EFFECT.has(error.code) ? 'Refused' : 'Unknown', code: error.code });
        },
      );
    });
  });
  return promise;
}

/** Sleeps in the world's time, for those who live outside of the machines. */
export function sleep(world: World, delayMs: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  world.scheduler.after(delayMs, resolve);
  return promise;
}

/** Whether an error may come from a disk that was told to fail. */
export function isDiskError(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException).code ?? '';
  return error instanceof LogFailed || code === 'EIO' || code === 'ENOSPC';
}
