/**
 * Follows the logs of a changing set of pods. Lines are buffered briefly and sorted, so that they appear promptly and
 * in order.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeError } from '../../operator/kube/errors.ts';
import { compareTimes, type LogLine } from './log-line.ts';

export type TailedPod = {
  readonly name: string;
  /** An ID of the container instance. It changes on each restart, while the pod name stays the same. */
  readonly run: string;
  /** Whether the container is running. Only then can its log grow. */
  readonly isRunning: boolean;
};

export type Tailed = {
  /** Lists the current pods. */
  readonly pods: () => Promise<readonly TailedPod[]>;
  /**
   * Reads a pod's log until its container exits or the API server loses the connection to its node.
   * @param since the time of the last line read from this pod, or null if there is none
   */
  readonly read: (pod: TailedPod, since: string | null) => AsyncIterable<LogLine>;
  readonly show: (lines: readonly LogLine[]) => void;
  /** Called once when a log cannot be read, with the reason. */
  readonly refused: (pod: TailedPod, error: KubeError) => void;
  /** Called when the pods cannot be listed, once per outage. */
  readonly lost: (error: KubeError) => void;
  /** The interval for listing the pods again. */
  readonly resyncMs?: number;
};

const MOMENT_MS = 250;
const POD_POLL_INTERVAL_MS = 3_000;

export async function tailPods(
  { pods, read, show, refused, lost, resyncMs = POD_POLL_INTERVAL_MS }: Tailed,
  signal: AbortSignal,
): Promise<void> {
  const followed = new Set<string>();
  const ended = new Set<string>();
  const lastTimes = new Map<string, string>();
  let waiting: LogLine[] = [];
  const followOne = async (pod: TailedPod): Promise<void> => {
    const since = lastTimes.get(pod.name) ?? null;
    for await (const line of read(pod, since)) {
      // Skip lines that were already read. The API server rounds `since` down to a whole second, so it sends some lines
      // again.
      if (since !== null && compareTimes(line.time, since) <= 0) continue;
      lastTimes.set(pod.name, line.time);
      waiting.push(line);
    }
    ended.add(pod.run);
  };
  let isLost = false;
  const look = async (): Promise<readonly TailedPod[]> => {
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
  let nextPollMs = 0;
  while (!signal.aborted) {
    if (performance.now() >= nextPollMs) {
      nextPollMs = performance.now() + resyncMs;
      for (const pod of await look()) {
        // If the log ended although the container is running, the API server lost its connection to the node. That
        // causes no error, so detect it here and read the log again.
        const isCutOff = pod.isRunning && ended.delete(pod.run);
        if (followed.has(pod.run) && !isCutOff) continue;
        followed.add(pod.run);
        followOne(pod).catch((error: KubeError) => {
          if (signal.aborted) return;
          if (error.code === 'Forbidden') refused(pod, error);
          // The connection broke or the pod's node is unavailable, so retry the log.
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
