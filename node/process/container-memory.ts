import { totalmem } from 'node:os';

/** The container's memory limit in bytes; Infinity if there is none. */
export function containerMemoryBytes(): number {
  const limitBytes = process.constrainedMemory();
  return limitBytes === 0 || limitBytes > totalmem() ? Number.POSITIVE_INFINITY : limitBytes;
}
