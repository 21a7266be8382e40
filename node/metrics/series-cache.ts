/** Caches metric series. A lookup by labels costs more than the update itself, and each request updates two series. */

/** @param name the series' key in `known` */
export function series<K, T>(known: Map<K, T>, name: K, create: () => T): T {
  const found = known.get(name);
  if (found !== undefined) return found;
  const created = create();
  known.set(name, created);
  return created;
}
