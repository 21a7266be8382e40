/** Frameworks such as Next.js cache `fetch` by default, regardless of the response headers. */

export type CacheOption = { readonly cache?: 'no-store' };

/** Returns the option of `fetch` that bypasses caches, unless the runtime rejects it, as older Cloudflare Workers do. */
export function detectCacheOption(): CacheOption {
  const option = { cache: 'no-store' } as const;
  // Node.js accepts the option, and the probe would load its `fetch` even if the client uses another one.
  if (globalThis.navigator?.userAgent?.startsWith('Node.js/')) return option;
  try {
    if (typeof Request === 'function') new Request('http://localhost', option);
    return option;
  } catch {
    return {};
  }
}
