/** Combines Quorate's default Node.js flags with those of the user. */

/** The flags of a process. V8 reads those from NODE_OPTIONS first. */
export type NodeFlags = { readonly nodeOptions: string; readonly execArgv: readonly string[] };

/** @property overridden the user's heap sizes that were removed */
export type CombinedFlags = NodeFlags & { readonly overridden: readonly string[] };

const TOTAL_HEAP_FLAG = '--max-heap-size';
const PERCENTAGE_FLAG = '--max-old-space-size-percentage';
const HEAP_FLAGS = [TOTAL_HEAP_FLAG, PERCENTAGE_FLAG, '--max-old-space-size', '--max-semi-space-size'];

/** Adds the defaults that the user has not set. If the heap would exceed `maxHeapMiB`, it gets the default sizes. */
export function combineFlags(
  defaults: readonly string[],
  given: NodeFlags,
  maxHeapMiB: number,
  measure: (flags: readonly string[]) => number = measureHeapMiB,
): CombinedFlags {
  const combined = addDefaults(defaults, given);
  const sizes = [...combined.nodeOptions.split(' '), ...combined.execArgv].filter(isHeapSize);
  const custom = sizes.filter((flag) => !defaults.includes(flag));
  // Measuring starts a process, which a default start must not pay for.
  const isTooLarge = custom.length > 0 && measure(sizes) > maxHeapMiB;
  if (!isTooLarge) return { ...combined, overridden: [] };
  const others = {
    nodeOptions: omitHeapSizes(given.nodeOptions.split(' ')).join(' '),
    execArgv: omitHeapSizes(given.execArgv),
  };
  return { ...addDefaults(defaults, others), overridden: custom };
}

function addDefaults(defaults: readonly string[], { nodeOptions, execArgv }: NodeFlags): NodeFlags {
  const names = [...nodeOptions.split(' '), ...execArgv].map(parseName);
  // V8 aborts if it gets the sizes of both generations in addition to the total.
  const wanted = names.includes(TOTAL_HEAP_FLAG) ? omitHeapSizes(defaults) : defaults;
  return { nodeOptions, execArgv: [...execArgv, ...wanted.filter((flag) => !names.includes(parseName(flag)))] };
}

/** Asks V8 for the heap limit that these flags result in. Returns 0 if no process can be started. */
function measureHeapMiB(flags: readonly string[]): number {
  const args = [...flags.map(unquote), '--print', 'String(v8.getHeapStatistics().heap_size_limit)'];
  // Every command loads this file, and few need the module.
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const { stdout } = spawnSync(process.execPath, args, { env: { ...process.env, NODE_OPTIONS: '' } });
  return Number(stdout ?? 0) / 2 ** 20;
}

function omitHeapSizes(words: readonly string[]): string[] {
  return words.filter((word, at) => !isHeapSize(word, at, words));
}

/** Unlike the values of V8's flags, the percentage may be a separate word. */
function isHeapSize(word: string, at: number, words: readonly string[]): boolean {
  return HEAP_FLAGS.includes(parseName(word)) || words[at - 1]?.replaceAll('_', '-') === PERCENTAGE_FLAG;
}

/** V8 accepts one leading dash and underscores for dashes, and `--no-NAME` sets the same option as `--NAME`. */
function parseName(flag: string): string {
  return unquote(flag)
    .replace(/=.*/, '')
    .replaceAll('_', '-')
    .replace(/^--?(?:no-)?/, '--');
}

function unquote(word: string): string {
  return word.replaceAll('"', '');
}
