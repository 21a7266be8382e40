/**
 * The Debian packages that provide the image's libraries. They are pinned in debian-packages.json, which `npm run
 * pin-debian` updates.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Platform } from './platforms.ts';

export type DebianPackage = {
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
  /** The package's path, relative to a mirror's URL. */
  readonly path: string;
  readonly sha256: string;
};

export type PinnedPackages = {
  /** A time at which a mirror had all these versions, in the timestamp format of snapshot.debian.org. */
  readonly asOf: string;
  readonly packages: readonly DebianPackage[];
};

/** Only the etcd-compatible image has files of these packages. */
export const SHELL_PACKAGES: readonly string[] = ['busybox'];

export const pinsFile: string = path.join(import.meta.dirname, 'debian-packages.json');

export function readPins(): PinnedPackages {
  return JSON.parse(readFileSync(pinsFile, 'utf8')) as PinnedPackages;
}

export function packagesOf(platform: Platform, { packages }: PinnedPackages): readonly DebianPackage[] {
  return packages.filter(({ architecture }) => architecture === platform.debian || architecture === 'all');
}
