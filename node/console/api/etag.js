/** Parses the revision in an ETag, or returns NaN. Compressing proxies turn `"81"` into `W/"81"` or `"81-gzip"`. */
export function parseEtag(/** @type {string | null} */ etag) {
  return Number(/^(?:W\/)?"(\d+)/.exec(etag ?? '')?.[1]);
}
