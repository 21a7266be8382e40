/** Runs a writer and a reader alongside a load, to measure how long the load keeps a member from responding. */
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '../client/etcd-client.ts';
import type { MemberProcess } from '../etcd/member-process.ts';
import type { Report } from './load.ts';

const PAUSE_MS = 5;
const VALUE = Buffer.from('v');

/** Reports the longest periods during `run` without a successful put and without a successful linearizable read. */
export async function withBackgroundClients<T>(
  member: MemberProcess,
  report: Report,
  run: () => Promise<T>,
): Promise<T> {
  const others = await EtcdClient.connect(member);
  let isOver = false;
  const longestGapMs = async (ask: () => Promise<unknown>): Promise<number> => {
    let respondedMs = performance.now();
    let longestMs = 0;
    while (!isOver) {
      // A failed request does not end the gap.
      const hasResponse = await ask().then(
        () => true,
        () => false,
      );
      const nowMs = performance.now();
      longestMs = Math.max(longestMs, nowMs - respondedMs);
      if (hasResponse) respondedMs = nowMs;
      await sleep(PAUSE_MS);
    }
    return longestMs;
  };
  const gaps = [longestGapMs(() => others.put('others', VALUE)), longestGapMs(() => others.range('others'))];
  try {
    return await run();
  } finally {
    isOver = true;
    const [putMs, readMs] = await Promise.all(gaps);
    report('longest stall of background puts', putMs!, 'ms');
    report('longest stall of background reads', readMs!, 'ms');
    others.close();
  }
}
