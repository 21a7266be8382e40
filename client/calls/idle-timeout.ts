/**
 * Detects a hung member. Its connections stay open, so a read would wait forever. When a stream is idle, this probes
 * whether the member is alive.
 */

/** The idle time between probes. Members send a heartbeat on a watch every 5 seconds. */
const QUIET_MS = 6_000;

/**
 * Waits for the next data from the member.
 * @param longestPeriods the number of idle periods after which the stream fails even if probes succeed. Behind a load
 * balancer, the probes may reach a different member.
 * @throws {Error} if the member hangs; the caller must then cancel the read
 */
export function readWithIdleTimeout<T>(
  reading: Promise<T>,
  isMemberAlive: () => Promise<boolean>,
  longestPeriods: number = Number.POSITIVE_INFINITY,
): Promise<T> {
  return new Promise((resolve, reject) => {
    let periods = 0;
    const rejectIfHung = async () => {
      if (++periods < longestPeriods && (await isMemberAlive())) return;
      clearInterval(timer);
      reject(new Error(`no data received for ${(periods * QUIET_MS) / 1000} s, and the member does not respond`));
    };
    const timer = setInterval(() => void rejectIfHung(), QUIET_MS);
    reading.then(resolve, reject).finally(() => clearInterval(timer));
  });
}
