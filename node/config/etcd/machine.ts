/** The facts about this machine that the translation of etcd's flags needs. */

import { existsSync, readdirSync, readFileSync, statfsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { diskSizeIn } from '../../../platform/process/disk-size.ts';
import { hasEtcdData } from './data-layout.ts';
import type { Machine } from './translate.ts';

export function thisMachine(): Machine {
  return {
    defaultHost: defaultHost(),
    hasData,
    exists: existsSync,
    volumeBytes: (directory) => volumeOf(directory).sizeBytes,
  };
}

/** The file system of a directory, or of its nearest accessible ancestor. */
export function volumeOf(directory: string): { readonly sizeBytes: number; readonly freeBytes: number } {
  return diskSizeIn(statfsSync(nearestExisting(directory)));
}

export function nearestExisting(path: string): string {
  return existsSync(path) ? path : nearestExisting(dirname(resolve(path)));
}

/** Recognizes the data of `quorate node`, `quorate etcd` and etcd. */
function hasData(directory: string): boolean {
  return hasState(directory) || hasState(join(directory, 'member/quorate')) || hasEtcdData(directory);
}

/**
 * Whether the directory has a member's state. The `identity` file does not count, because a member writes it before
 * joining a cluster.
 */
function hasState(directory: string): boolean {
  try {
    return readdirSync(directory).some((name) => name.startsWith('state-'));
  } catch {
    return false;
  }
}

/** The IPv4 address of the interface with the default route. Like etcd, this looks for it only on Linux. */
function defaultHost(): string | null {
  try {
    const name = /^(\S+)\t00000000\t/m.exec(readFileSync('/proc/net/route', 'utf8'))?.[1] ?? '';
    return networkInterfaces()[name]?.find(({ family }) => family === 'IPv4')?.address ?? null;
  } catch {
    return null;
  }
}
