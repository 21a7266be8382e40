/**
 * Loaded into a member with `--import`. Appends each long iteration of the event loop to a file, in milliseconds of the
 * main thread's CPU time, which other processes on the machine do not inflate.
 */
import { appendFileSync } from 'node:fs';

const REPORTED_MS = 20;
const file = new URL(import.meta.url).searchParams.get('file')!;

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

let lastMs = cpuMs();
setInterval(() => {
  const nowMs = cpuMs();
  if (nowMs - lastMs >= REPORTED_MS) appendFileSync(file, `${Math.round(nowMs - lastMs)}\n`);
  lastMs = nowMs;
}, 2).unref();
