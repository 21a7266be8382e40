/** The facts about this machine that the translation of etcd's flags needs. */
import { existsSync, readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import type { Machine } from './translate.ts';

/** The files of `quorate node`, `quorate etcd` and etcd. A failed start leaves `member` without data. */
const DATA_FILES = ['identity', 'member/quorate/identity', 'member/snap/db'];

export function thisMachine(): Machine {
  return {
    defaultHost: defaultHost(),
    hasData: (directory) => DATA_FILES.some((name) => existsSync(join(directory, name))),
  };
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
