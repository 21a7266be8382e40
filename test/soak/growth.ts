/** Decides whether a member's resource usage keeps growing. */

/** The increase that counts as growth rather than noise, from one third of a run to the next. */
const tolerances = {
  heapMiB: () => 8,
  buffersMiB: () => 24,
  openFiles: () => 16,
  dataFiles: () => 32,
  watches: () => 0,
  cpuMicrosecondsPerRequest: (before: number) => before / 2,
} satisfies Record<string, (before: number) => number>;

export type Resource = keyof typeof tolerances;
export type Sample = Readonly<Record<Resource, number>>;

export const MIN_SAMPLES = 8;

/**
 * Skips the first quarter of the samples, in which caches fill, and compares the minimum of each third of the rest. A
 * spike or a single step therefore does not count.
 */
export function growingResources(samples: readonly Sample[]): Resource[] {
  if (samples.length < MIN_SAMPLES) return [];
  return (Object.keys(tolerances) as Resource[]).filter((resource) => {
    const floorOf = (quarter: number): number => {
      const part = samples.slice((samples.length * quarter) >> 2, (samples.length * (quarter + 1)) >> 2);
      return Math.min(...part.map((sample) => sample[resource]));
    };
    return [1, 2].every((quarter) => floorOf(quarter + 1) - floorOf(quarter) > tolerances[resource](floorOf(quarter)));
  });
}
