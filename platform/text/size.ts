/** Sizes in settings and flags. Separate from values.ts, so that client commands do not load zod. */

const sizeUnits = {
  '': 1,
  B: 1,
  kB: 1e3,
  KB: 1e3,
  MB: 1e6,
  GB: 1e9,
  TB: 1e12,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
} as const;

/** Parses a size such as 512KiB into bytes; null if it is invalid. */
export function readSize(text: string): number | null {
  const match = /^(\d+(?:\.\d+)?) ?([KMGT]iB|[kKMGT]?B|)$/.exec(text);
  return match === null ? null : Math.round(Number(match[1]) * sizeUnits[match[2] as keyof typeof sizeUnits]);
}
