/** Functions on plain objects that the standard library lacks. */

/** An object that maps any names to values of one type. */
export type ByName<Value> = { readonly [name: string]: Value }

/** Returns an object with the same keys, and the value `map(value, key)` for each key. */
export function mapValues<Value, Result>(
  object: ByName<Value>,
  map: (value: Value, key: string) => Result,
): Record<string, Result> {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value, key)]))
}

/** Returns a copy of `object` with only the keys that `keep` accepts. */
export function filterKeys<Value>(
  object: ByName<Value>,
  keep: (key: string) => boolean,
): Record<string, Value> {
  return Object.fromEntries(Object.entries(object).filter(([key]) => keep(key)))
}

/** Returns an object with the value `toValue(key)` for each of the `keys`. */
export function fromKeys<Key extends string, Value>(
  keys: Iterable<Key>,
  toValue: (key: Key) => Value,
): Record<string, Value> {
  return Object.fromEntries(Array.from(keys, (key) => [key, toValue(key)]))
}

/** Returns whether an object has any field. */
export function hasFields(object: object): boolean {
  return Object.keys(object).length > 0
}
