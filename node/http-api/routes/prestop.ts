/**
 * `GET /prestop`, the kubelet's preStop hook, responds when the pod can be stopped. It only waits. Leadership transfer
 * happens on SIGTERM, so that it also works without the hook.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { MemberStatus } from '../../server/api/member-status.ts';
import type { Drain } from '../server/drain.ts';

export type PrestopOptions = {
  readonly status: () => Promise<MemberStatus>;
  readonly drain: Drain;
  /** The maximum wait; 0 disables waiting. The pod's grace period must cover this plus the shutdown time. */
  readonly timeoutMs: number;
  /** The minimum wait. A Service keeps sending requests until every node has seen that the pod is terminating. */
  readonly drainMs: number;
};

export type PrestopResponse = { readonly waited_ms: number; readonly quorum_critical: boolean };

/**
 * SIGTERM normally follows the hook immediately. If the member is still running this long after the hook has returned,
 * no shutdown is coming, so the member becomes ready again.
 */
const takeBackAfterMs = 10_000;
const POLL_INTERVAL_MS = 100;

/** @param signal a signal that aborts the wait when the caller disconnects */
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
      await delay(POLL_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
      isCritical = await looksCritical();
    }
    return { waited_ms: Math.round(waitedMs()), quorum_critical: isCritical };
  } finally {
    setTimeout(takeBack, takeBackAfterMs).unref();
  }
}

/**
 * Whether stopping this member now would lose quorum, and waiting could help. With one or two voters, every voter is
 * always needed, so waiting would only delay restarts.
 */
export function mustWait(status: MemberStatus): boolean {
  if (status.state === 'Parked' || !status.isQuorumCritical || status.membership === null) return false;
  const { voters, leaving } = status.membership;
  return voters.length > 2 || (leaving !== null && leaving.length > 2);
}
