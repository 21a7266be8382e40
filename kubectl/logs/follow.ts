/**
 * Follows the logs of pods that come and go. Each line is shown soon after it was written, and yet in order: lines that
 * arrive within a moment are sorted first.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeError } from '../../operator/kube/errors.ts';
import { compareTimes, type LogLine } from './log-line.ts';

export type FollowedPod = {
  readonly name: string;
  /** Names one run of the container: it changes at each restart under the same name. */
  readonly run: string;
  /** Whether the container runs at present: its log can only then have more lines. */
  readonly isRunning: boolean;
};

export type Followed = {
  /** The pods that there are at present. */
  readonly pods: () => Promise<readonly FollowedPod[]>;
  /**
   * Reads a pod's log until its container ends, or until the API server loses its node. @param since the time of the last line that was read from this pod;
   * null for none
   */
  readonly read: (pod: FollowedPod, since: string | null) => AsyncIterable<LogLine>;
  readonly show: (lines: readonly LogLine[]) => void;
  /** Called once when a log cannot be read, with the reason. */
  readonly refused: (pod: FollowedPod, error: KubeError) => void;
  /** Called when it cannot be told which pods there are, once until it can. */
  readonly lost: (error: KubeError) => void;
  /** How long until it looks for pods again. */
  readonly resyncMs?: number;
};

const MOMENT_MS = 250;
const LOOK_FOR_PODS_MS = 3_000;

export async function follow(
  { pods, read, show, refused, lost, resyncMs = LOOK_FOR_PODS_MS }: Followed,
  signal: AbortSignal,
): Promise<void> {
  const followed = new Set<string>();
  const ended = new Set<string>();
  const lastTimes = new Map<string, string>();
  let waiting: LogLine[] = [];
  const followOne = async (pod: FollowedPod): Promise<void> => {
    const since = lastTimes.get(pod.name) ?? null;
    for await (const line of read(pod, since)) {
      // Lines that were read before are passed over: the API server counts in whole seconds, and repeats those of the
      // last one.
      if (since !== null && compareTimes(line.time, since) <= 0) continue;
      lastTimes.set(pod.name, line.time);
      waiting.push(line);
    }
    ended.add(pod.run);
  };
  let isLost = false;
  const look = async (): Promise<readonly FollowedPod[]> => {
    try {
      const found = await pods();
      isLost = false;
      return found;
    } catch (error) {
      if (!isLost && !signal.aborted) lost(error as KubeError);
      isLost = true;
      return [];
    }
  };
  let nextLookMs = 0;
  while (!signal.aborted) {
    if (performance.now() >= nextLookMs) {
      nextLookMs = performance.now() + resyncMs;
      for (const pod of await look()) {
        // The answer ends as if all were said when the API server loses its connection to the node.
        const isCutOff = pod.isRunning && ended.delete(pod.run);
        if (followed.has(pod.run) && !isCutOff) continue;
        followed.add(pod.run);
        followOne(pod).catch((error: KubeError) => {
          if (signal.aborted) return;
          if (error.code === 'Forbidden') refused(pod, error);
          // The connection broke off, or the pod's node is away: the log is tried again.
          else followed.delete(pod.run);
        });
      }
    }
    await sleep(MOMENT_MS, undefined, { signal }).catch(() => undefined);
    const shown = waiting.sort((a, b) => compareTimes(a.time, b.time));
    waiting = [];
    if (shown.length > 0) show(shown);
  }
}
