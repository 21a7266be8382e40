/**
 * Ends the wait for a member that hangs. It keeps its connections open, so whoever reads from it would wait for ever: once
 * it is silent, it is asked whether it lives.
 */

/**
 * The silence after which the member is asked, and asked again. Members give a watch a sign of life every five seconds;
 * those of 0.1.0, every fifteen.
 */
const QUIET_MS = 6_000;

/**
 * What the member sends next.
 *
 * @param longestPeriods the number of such silences after which it counts as gone, whoever answers: behind a load balancer
 *   that may be another member
 * @throws {Error} when it hangs; the caller has to end the reading then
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
