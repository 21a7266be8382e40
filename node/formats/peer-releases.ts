/** Which releases can run beside this one. Stored data has no such limit. */

/** The oldest release that can be a member beside this one. Raise it only when a change requires that. */
export const OLDEST_PEER_RELEASE = '0.13.0';

/** False for a version that is not a release number, such as that of a custom build. */
export function isReleaseTooOld(version: string): boolean {
  return /^\d+\.\d+\.\d+/.test(version) && version.localeCompare(OLDEST_PEER_RELEASE, 'en', { numeric: true }) < 0;
}
