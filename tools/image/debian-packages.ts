/** Downloads the pinned Debian packages of a platform and unpacks them. */
import { mkdirSync } from 'node:fs';
import { runCommand } from '../run-command.ts';
import { configuredMirrors, SUITE } from './apt-mirrors.ts';
import { type DebianPackage, packagesOf, readPins } from './pinned-packages.ts';
import type { Platform } from './platforms.ts';

/** apt's download helper, which uses the machine's proxies and credentials and verifies the hash. */
export const APT_HELPER = '/usr/lib/apt/apt-helper';

/**
 * Unpacks a platform's packages into `directory` without running any of their programs.
 * @param mirrors the URLs to try, in order; if empty, the mirrors of this machine's apt are used
 */
export function unpackDebianPackages(platform: Platform, directory: string, mirrors: readonly string[]): void {
  const pins = readPins();
  const sources = mirrors.length > 0 ? mirrors : configuredMirrors();
  if (sources.length === 0) {
    throw new Error(
      `apt has no source for Debian ${SUITE}, which provides the image's libraries: specify a mirror with --debian-mirror URL`,
    );
  }
  mkdirSync(directory, { recursive: true });
  for (const wanted of packagesOf(platform, pins)) {
    const file = `${directory}.${wanted.name}.deb`;
    download(wanted, file, sources, pins.asOf);
    runCommand('dpkg-deb', ['--extract', file, directory]);
  }
}

function download(wanted: DebianPackage, file: string, mirrors: readonly string[], asOf: string): void {
  const downloadErrors: string[] = [];
  for (const mirror of mirrors) {
    try {
      runCommand(APT_HELPER, ['download-file', `${mirror}/${wanted.path}`, file, `SHA256:${wanted.sha256}`]);
      return;
    } catch (error) {
      downloadErrors.push(...reasonsIn((error as Error).message));
    }
  }
  throw new Error(downloadFailedMessage(wanted, mirrors, asOf, downloadErrors));
}

/** The error lines of apt's message, or the whole message if it has none. */
function reasonsIn(message: string): readonly string[] {
  const reasons = [...message.matchAll(/^E: (.+)$/gm)].map(([, reason]) => reason!);
  return reasons.length === 0 ? [message] : reasons.filter((reason) => reason !== 'Download Failed');
}

function downloadFailedMessage(
  { name, version, architecture }: DebianPackage,
  mirrors: readonly string[],
  asOf: string,
  downloadErrors: readonly string[],
): string {
  return `${name} ${version} (${architecture}) could not be downloaded from ${mirrors.join(', ')}:

${downloadErrors.join('\n')}

Mirrors remove a version when a newer one is released. Either update the pinned versions (npm run pin-debian, then commit
tools/image/debian-packages.json), or, to reproduce this release, download the old versions from the Debian snapshot archive:
--debian-mirror https://snapshot.debian.org/archive/debian/${asOf}
--debian-mirror https://snapshot.debian.org/archive/debian-security/${asOf}`;
}
