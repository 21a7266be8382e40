/**
 * Remembers series: to look one up by its labels costs more than to count in it, and each request would pay for that
 * twice.
 */

/** @param name the name of the series among those that are known */
export function series<K, T>(known: Map<K, T>, name: K, create: () => T): T {
  const found = known.get(name);
  if (found !== undefined) return found;
  const created = create();
  known.set(name, created);
  return created;
}
