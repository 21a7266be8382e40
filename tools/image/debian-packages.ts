/** Downloads pinned Debian packages and unpacks them. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { runCommand } from '../run-command.ts';
import { configuredMirrors } from './apt-mirrors.ts';
import { type DebianPackage, readPins } from './pinned-packages.ts';

/** apt's download helper, which uses the machine's proxies and credentials and verifies the hash. */
export const APT_HELPER = '/usr/lib/apt/apt-helper';

/** Vulnerability scanners read one record per package from this directory, as in distroless images. */
export const PACKAGE_RECORDS = 'var/lib/dpkg/status.d';

const ARCHIVES = ['debian', 'debian-security'];

/**
 * The URLs to try when the user names none. Mirrors drop a version when a newer one is released, so the snapshot
 * archive, which is slower but keeps every version, comes last.
 * @param configured apt's mirrors for the image's Debian release; other distributions have none
 */
export function defaultMirrors(
  configured: readonly string[] = configuredMirrors(),
  snapshotsUrl = 'https://snapshot.debian.org',
): readonly string[] {
  const { asOf } = readPins();
  return [
    ...(configured.length > 0 ? configured : ARCHIVES.map((archive) => `https://deb.debian.org/${archive}`)),
    ...ARCHIVES.map((archive) => `${snapshotsUrl}/archive/${archive}/${asOf}`),
  ];
}

/**
 * Unpacks packages into `directory` without running any of their programs, and writes their `PACKAGE_RECORDS`.
 * @param mirrors the URLs to try, in order
 */
export function unpackDebianPackages(
  packages: readonly DebianPackage[],
  directory: string,
  mirrors: readonly string[],
): void {
  mkdirSync(`${directory}/${PACKAGE_RECORDS}`, { recursive: true });
  for (const wanted of packages) {
    const file = `${directory}.${wanted.name}.deb`;
    download(wanted, file, mirrors);
    runCommand('dpkg-deb', ['--extract', file, directory]);
    const control = runCommand('dpkg-deb', ['--field', file]).trimEnd();
    writeFileSync(`${directory}/${PACKAGE_RECORDS}/${wanted.name}`, `${control}\nStatus: install ok installed\n`);
  }
}

function download(
  { name, version, architecture, path, sha256 }: DebianPackage,
  file: string,
  mirrors: readonly string[],
): void {
  const downloadErrors: string[] = [];
  for (const mirror of mirrors) {
    try {
      runCommand(APT_HELPER, ['download-file', `${mirror}/${path}`, file, `SHA256:${sha256}`]);
      return;
    } catch (error) {
      downloadErrors.push(...reasonsIn((error as Error).message));
    }
  }
  throw new Error(`${name} ${version} (${architecture}) could not be downloaded from ${mirrors.join(', ')}:

${downloadErrors.join('\n')}

Either update the pinned versions (npm run pin-debian, then commit tools/image/debian-packages.json), or name a mirror
that has this version with --debian-mirror URL. Without that flag, the build also tries the Debian snapshot archive.`);
}

/** The error lines of apt's message, or the whole message if it has none. */
function reasonsIn(message: string): readonly string[] {
  const reasons = [...message.matchAll(/^E: (.+)$/gm)].map(([, reason]) => reason!);
  return reasons.length === 0 ? [message] : reasons.filter((reason) => reason !== 'Download Failed');
}
