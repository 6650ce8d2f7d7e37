/** Maps of maps. */

/** Returns the map under a key, and creates it if there is none. */
export function innerMap<Key, InnerKey, Value>(
  outer: Map<Key, Map<InnerKey, Value>>,
  key: Key,
): Map<InnerKey, Value> {
  const known = outer.get(key);
  if (known !== undefined) return known;
  const created = new Map<InnerKey, Value>();
  outer.set(key, created);
  return created;
}
