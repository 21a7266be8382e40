/** Frameworks such as Next.js cache `fetch` by default, regardless of the response headers. */

export type CacheOption = { readonly cache?: 'no-store' };

/** Returns the option of `fetch` that bypasses caches, unless the runtime rejects it, as older Cloudflare Workers do. */
export function detectCacheOption(): CacheOption {
  const option = { cache: 'no-store' } as const;
  try {
    if (typeof Request === 'function') new Request('http://localhost', option);
    return option;
  } catch {
    return {};
  }
}
