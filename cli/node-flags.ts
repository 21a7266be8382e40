/** Combines Quorate's default Node.js flags with those of the user. */

/** The flags of a process. V8 reads those from NODE_OPTIONS first. */
export type NodeFlags = { readonly nodeOptions: string; readonly execArgv: readonly string[] };

/** @property overridden the user's heap sizes that were removed */
type Restart = NodeFlags & { readonly overridden: readonly string[] };

const TOTAL_HEAP_FLAG = '--max-heap-size';
const PERCENTAGE_FLAG = '--max-old-space-size-percentage';
const HEAP_FLAGS = [TOTAL_HEAP_FLAG, PERCENTAGE_FLAG, '--max-old-space-size', '--max-semi-space-size'];

/**
 * The flags to re-execute a running process with; null if it has the right ones. V8 reports only the heap of the running
 * process, so the user's sizes are checked once all defaults are in effect. An override thus takes a second restart.
 */
export function planRestart(
  defaults: readonly string[],
  running: NodeFlags,
  isHeapTooLarge: () => boolean,
): Restart | null {
  const complete = addDefaults(defaults, running);
  if (complete.execArgv.length > running.execArgv.length) return { ...complete, overridden: [] };
  const custom = listHeapSizes(running).filter((flag) => !defaults.includes(flag));
  if (custom.length === 0 || !isHeapTooLarge()) return null;
  const others = {
    nodeOptions: omitHeapSizes(running.nodeOptions.split(' ')).join(' '),
    execArgv: omitHeapSizes(running.execArgv),
  };
  return { ...addDefaults(defaults, others), overridden: custom };
}

/** Adds the defaults that the user has not set. */
export function addDefaults(defaults: readonly string[], { nodeOptions, execArgv }: NodeFlags): NodeFlags {
  const names = [...nodeOptions.split(' '), ...execArgv].map(parseName);
  // V8 aborts if it gets the sizes of both generations in addition to the total.
  const wanted = names.includes(TOTAL_HEAP_FLAG) ? omitHeapSizes(defaults) : defaults;
  return { nodeOptions, execArgv: [...execArgv, ...wanted.filter((flag) => !names.includes(parseName(flag)))] };
}

export function listHeapSizes({ nodeOptions, execArgv }: NodeFlags): string[] {
  return [...nodeOptions.split(' '), ...execArgv].filter(isHeapSize);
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
  return flag
    .replaceAll('"', '')
    .replace(/=.*/, '')
    .replaceAll('_', '-')
    .replace(/^--?(?:no-)?/, '--');
}
