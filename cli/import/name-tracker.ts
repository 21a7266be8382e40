/**
 * Finds the names that a schema ignores, which are usually misspelled. Comparing the input with the output is not
 * enough, because a transform can rename or drop a name that it has used. Pure.
 */

type Tracked = { isRead: boolean; readonly children: ReadonlyMap<string, Tracked> };

export class NameTracker {
  /** A copy of the value that records reads. It has accessors, because `structuredClone` rejects a proxy. */
  readonly input: unknown;
  readonly #names = new Map<string, Tracked>();

  constructor(value: unknown) {
    this.input = track(value, this.#names);
  }

  /** Returns the outermost paths that validation did not read, and that its output lacks. */
  findIgnored(output: unknown): string[][] {
    readAll(output);
    return [...ignoredIn(this.#names, output, [])];
  }
}

function track(value: unknown, names: Map<string, Tracked>): unknown {
  if (!isObject(value)) return value;
  const isList = Array.isArray(value);
  const copy = isList ? [] : {};
  for (const [name, original] of Object.entries(value)) {
    const children = new Map<string, Tracked>();
    // The items of a list have no names to misspell.
    const tracked = { isRead: isList, children };
    names.set(name, tracked);
    let current = track(original, children);
    Object.defineProperty(copy, name, {
      enumerable: true,
      configurable: true,
      get: () => {
        tracked.isRead = true;
        return current;
      },
      set: (replacement: unknown) => {
        current = replacement;
      },
    });
  }
  return copy;
}

/** The output can hold a part of the input unread and at any path, as with `z.unknown()`. */
function readAll(output: unknown): void {
  // The iteration also visits the values that it adds.
  const values = new Set([output]);
  for (const value of values) {
    if (!isObject(value)) continue;
    const parts = value instanceof Map || value instanceof Set ? value.values() : Object.values(value);
    for (const part of parts) values.add(part);
  }
}

function* ignoredIn(names: Tracked['children'], output: unknown, parent: readonly string[]): Generator<string[]> {
  for (const [name, { isRead, children }] of names) {
    const isKept = isObject(output) && Object.hasOwn(output, name);
    if (isRead) yield* ignoredIn(children, isKept ? Reflect.get(output, name) : undefined, [...parent, name]);
    else if (!isKept) yield [...parent, name];
  }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}
