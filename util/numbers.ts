/** Returns `value`, limited to the range from `min` to `max`. If `max` is below `min`, returns `min`. */
export function clamp(value: number, min: number, max: number): number {
  return Math.max(min, Math.min(value, max))
}
