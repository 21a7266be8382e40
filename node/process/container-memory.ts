/** The container's memory limit in bytes; Infinity if there is none. */
export function containerMemoryBytes(): number {
  const limitBytes = process.constrainedMemory();
  return limitBytes === 0 ? Number.POSITIVE_INFINITY : limitBytes;
}
