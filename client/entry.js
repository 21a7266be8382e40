/**
 * The entry point of `quorate/client`. In a checkout, the package.json next to this file maps `#client` to the source,
 * so there is no build that could go stale. The npm package omits that file, and its own package.json maps `#client` to
 * the compiled code.
 */
export * from '#client';
