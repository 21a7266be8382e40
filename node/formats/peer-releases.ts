/** Which releases can run beside this one. Stored data has no such limit. */

/** The oldest release that can be a member beside this one. Raise it only when a change requires that. */
export const OLDEST_PEER_RELEASE = '0.13.0';

/** False for a version that is not a release number, such as that of a custom build. */
export function isReleaseTooOld(version: string): boolean {
  const oldest = numbersOf(OLDEST_PEER_RELEASE);
  const differences = numbersOf(version).map((number, at) => number - oldest[at]!);
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}

function numbersOf(version: string): number[] {
  return /^(\d+)\.(\d+)\.(\d+)/.exec(version)?.slice(1).map(Number) ?? [];
}
