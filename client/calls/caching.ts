/** Frameworks such as Next.js cache `fetch` by default, regardless of the response headers. */

export type CacheOption = { readonly cache?: 'no-store' };

/** Marks a `fetch` function that needs no probe. The probe makes Node.js load its own `fetch`, which is slow. */
export const ACCEPTS_CACHE_OPTION: unique symbol = Symbol('accepts the cache option');

/** Returns the option of `fetch` that bypasses caches, unless the runtime rejects it, as older Cloudflare Workers do. */
export function detectCacheOption(fetch: typeof globalThis.fetch): CacheOption {
  const option = { cache: 'no-store' } as const;
  if (ACCEPTS_CACHE_OPTION in fetch) return option;
  try {
    if (typeof Request === 'function') new Request('http://localhost', option);
    return option;
  } catch {
    return {};
  }
}
