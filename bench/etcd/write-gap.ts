/**
 * Kills the leader with SIGKILL, and measures how long writes through another member stall. Writes are sent at a steady
 * rate and do not wait for each other. Otherwise, a write that was lost with the leader would block the next one until
 * its timeout, and inflate the result.
 */
import { GrpcConnection } from '../../standby/grpc/grpc-connection.ts';
import { leaderOf, type RunningCluster } from './member-process.ts';
import { sendPut } from './send-put.ts';

const INTERVAL_MS = 5;
const WRITES_BEFORE = 200;
/** The number of writes to acknowledge after the kill. It exceeds the number that can be in flight during the kill. */
const WRITES_AFTER = 400;

export type WriteGap = { readonly gapMs: number; readonly acknowledged: readonly string[] };

/** The killed member is running again when this returns. */
export async function measureWriteGap(cluster: RunningCluster): Promise<WriteGap> {
  const leader = await leaderOf(cluster);
  const survivor = cluster.members.find((member) => member !== leader)!;
  const connection = await GrpcConnection.open(`http://${survivor.endpoint}`, {}, { detectsSilence: false });
  const acknowledged: string[] = [];
  let attempts = 0;
  let isFaultInjected = false;
  let lastMs = 0;
  let longestMs = 0;
  const acknowledge = (key: string): void => {
    const nowMs = performance.now();
    if (isFaultInjected) longestMs = Math.max(longestMs, nowMs - lastMs);
    lastMs = nowMs;
    if (acknowledged.push(key) === WRITES_BEFORE) {
      isFaultInjected = true;
      leader.process().kill('SIGKILL');
    }
  };
  try {
    await new Promise<void>((resolve, reject) => {
      const writing = setInterval(() => {
        if (acknowledged.length >= WRITES_BEFORE + WRITES_AFTER) {
          clearInterval(writing);
          resolve();
        } else if (!connection.isOpen) {
          clearInterval(writing);
          reject(new Error(`lost the connection to ${survivor.endpoint}`));
        } else {
          const key = `gap-${attempts++}`;
          sendPut(connection, key, (isAcknowledged) => isAcknowledged && acknowledge(key));
        }
      }, INTERVAL_MS);
    });
  } finally {
    connection.close();
  }
  leader.restart();
  return { gapMs: longestMs, acknowledged };
}
