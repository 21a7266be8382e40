/**
 * Decides whether several callers may share one invocation of a `fetch`. An application's function may depend on its
 * caller: it may take credentials or a tenant from an `AsyncLocalStorage`, or mark a page as dynamic, as Next.js does.
 * So may a function that has replaced the global one.
 */

type Fetch = typeof globalThis.fetch;

/** Unlike a property, this does not pass to a wrapper that copies or proxies the function. */
const shareable = new WeakSet<Fetch>();

/** The source text of the runtimes' own functions. An unknown runtime only loses batches. */
const BUILT_IN_SOURCES = [
  // Browsers and Bun
  /^function fetch\(\) \{\s+\[native code\]\s+\}$/,
  // Node.js
  /require\('internal\/deps\/undici\/undici'\)/,
  // Deno
  /^function fetch\(\.\.\.\w+\)\{return lazyFetch\(\)\.fetch\(/,
];

/** Declares that `fetch` sends the same request for every caller. */
export function markAsShareable(fetch: Fetch): Fetch {
  shareable.add(fetch);
  return fetch;
}

export function isShareable(fetch: Fetch): boolean {
  if (shareable.has(fetch)) return true;
  const source = Function.prototype.toString.call(fetch);
  // In Bun and Safari, only its name gives a bound function away.
  return fetch.name === 'fetch' && BUILT_IN_SOURCES.some((pattern) => pattern.test(source));
}
