/** Caches series. Looking one up by its labels costs more than updating it, and each request would need two lookups. */

/** @param name the series' key in `known` */
export function series<K, T>(known: Map<K, T>, name: K, create: () => T): T {
  const found = known.get(name);
  if (found !== undefined) return found;
  const created = create();
  known.set(name, created);
  return created;
}
