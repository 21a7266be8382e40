/**
 * `GET /prestop`, for the kubelet's preStop hook: it is answered when the pod may be stopped. It only waits. That
 * leadership goes to another member first is the business of the stop itself (SIGTERM), which also comes where there is
 * no hook.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { MemberStatus } from '../server/member-status.ts';
import type { Drain } from './drain.ts';

export type PrestopOptions = {
  readonly status: () => Promise<MemberStatus>;
  readonly drain: Drain;
  /** The longest wait; 0 never waits. The pod's grace period must be longer, by the time that the stop takes. */
  readonly timeoutMs: number;
  /** The shortest wait: a Service goes on sending requests until every node has heard that this pod is going. */
  readonly drainMs: number;
};

export type PrestopResponse = { readonly waited_ms: number; readonly quorum_critical: boolean };

/** After this time the member is ready again: the stop follows at once or never, whoever it was that asked. */
const takeBackAfterMs = 10_000;
const lookEveryMs = 100;

/** @param signal aborts when whoever asked has gone: there is no reason to wait then */
export async function prestop(options: PrestopOptions, signal: AbortSignal): Promise<PrestopResponse> {
  const { drain, timeoutMs, status } = options;
  const startedMs = performance.now();
  const waitedMs = (): number => performance.now() - startedMs;
  const takeBack = drain.begin();
  try {
    const shortestMs = Math.min(options.drainMs, timeoutMs);
    const looksCritical = async (): Promise<boolean> => !drain.isTogether && mustWait(await status());
    let isCritical = await looksCritical();
    while (waitedMs() < (isCritical ? timeoutMs : shortestMs) && !signal.aborted) {
      await delay(lookEveryMs, undefined, { signal }).catch(() => undefined);
      isCritical = await looksCritical();
    }
    return { waited_ms: Math.round(waitedMs()), quorum_critical: isCritical };
  } finally {
    setTimeout(takeBack, takeBackAfterMs).unref();
  }
}

/**
 * Whether the cluster needs this member for its quorum at present, and others may come back and free it. Of one or two
 * voters each is needed at any time: to wait would only make every restart longer.
 */
export function mustWait(status: MemberStatus): boolean {
  if (status.state === 'Parked' || !status.isQuorumCritical || status.membership === null) return false;
  const { voters, leaving } = status.membership;
  return voters.length > 2 || (leaving !== null && leaving.length > 2);
}
