/** Returns `value`, limited to the range from `min` to `max`. If `max` is below `min`, returns `min`. */
export function clamp(value: number, min: number, max: number): number {
  return Math.max(min, Math.min(value, max))
}

/** Adds `amount` to the total under `key`, which starts at 0. */
export function addTo<Key>(totals: Map<Key, number>, key: Key, amount: number): void {
  totals.set(key, (totals.get(key) ?? 0) + amount)
}
