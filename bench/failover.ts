/**
 * `npm run bench -- failover`: measures how long writes stall when the leader crashes (kill -9) or hangs (SIGSTOP), as
 * seen by a client that writes continuously through another member.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { LocalCluster, type Member } from '../test/harness/local-cluster.ts';
import { HttpConnection } from './http-connection.ts';
import { putRequest } from './http-load.ts';

const VALUE = Buffer.alloc(256, 'v');
const SETTLE_MS = 1500;
/** How long writes are observed. It exceeds any reasonable failover time. */
const WATCH_MS = 8000;

export type FailoverKind = 'killed' | 'silent';

/** @returns the longest gap between acknowledged writes for each leader failure, in milliseconds */
export async function measureFailovers(kind: FailoverKind, rounds: number): Promise<number[]> {
  const cluster = await LocalCluster.form(3);
  try {
    const gaps: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const leader = await cluster.leader();
      const survivor = cluster.members.find((member) => member !== leader)!;
      gaps.push(await longestGap(survivor, () => void leader.process.kill(kind === 'killed' ? 'SIGKILL' : 'SIGSTOP')));
      if (kind === 'killed') cluster.restart(leader);
      else leader.process.kill('SIGCONT');
      await cluster.settled();
    }
    return gaps;
  } finally {
    await cluster.remove();
  }
}

async function longestGap(through: Member, injectFault: () => void): Promise<number> {
  const connection = await HttpConnection.open('127.0.0.1', through.port);
  const request = putRequest(through.url.slice('http://'.length), 'failover', VALUE);
  let lastMs = performance.now();
  let longestMs = 0;
  let isFaultInjected = false;
  connection.onResponse = (status) => {
    const nowMs = performance.now();
    if (status < 400) {
      if (isFaultInjected) longestMs = Math.max(longestMs, nowMs - lastMs);
      lastMs = nowMs;
    }
    connection.send(request);
  };
  connection.send(request);
  await sleep(SETTLE_MS);
  isFaultInjected = true;
  const faultMs = performance.now();
  injectFault();
  while (performance.now() - faultMs < WATCH_MS && (longestMs < 20 || performance.now() - lastMs > 100))
    await sleep(20);
  await sleep(SETTLE_MS);
  connection.close();
  return longestMs;
}
