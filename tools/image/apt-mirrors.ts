/** Gets package locations from apt: `apt-get --print-uris` prints lines like `'URI' FILE SIZE HASH`. */
import { runCommand } from '../run-command.ts';
import type { DebianPackage } from './pinned-packages.ts';

/** The Debian release of the packages. The Dockerfile's base image uses the same release. */
export const SUITE = 'bookworm';

/**
 * The URLs of this machine's mirrors, in apt's order and without a trailing slash. Only apt's configuration is read, so
 * the package lists need not be present.
 */
export function configuredMirrors(): readonly string[] {
  return mirrorsIn(runCommand('apt-get', ['update', '--print-uris']));
}

export function mirrorsIn(uris: string): readonly string[] {
  const ofSuite = new RegExp(`^'(\\S+)/dists/${SUITE}(?:-(?:updates|security))?/`, 'gm');
  return [...new Set([...uris.matchAll(ofSuite)].map(([, mirror]) => mirror!))];
}

/** The packages in apt's output, sorted and deduplicated. */
export function packagesIn(uris: string, mirrors: readonly string[]): readonly DebianPackage[] {
  const lines = [...uris.matchAll(/^'(\S+)' (\S+)_(\S+)_(\S+)\.deb \d+ SHA256:([0-9a-f]{64})$/gm)];
  const packages = lines.map(([, uri, name, version, architecture, sha256]) => {
    const mirror = mirrors.find((one) => uri!.startsWith(`${one}/`));
    if (mirror === undefined) throw new Error(`${uri} is not on any of these mirrors: ${mirrors.join(', ')}`);
    return {
      name: name!,
      version: decodeURIComponent(version!),
      architecture: architecture!,
      path: uri!.slice(mirror.length + 1),
      sha256: sha256!,
    };
  });
  // An architecture-independent package is listed once per architecture.
  const byPath = new Map(packages.map((one) => [one.path, one]));
  return [...byPath.keys()].sort().map((path) => byPath.get(path)!);
}
