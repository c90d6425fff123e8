/** Formats names in their natural order: `n2, n3 and n10`. */
export function formatList(names: readonly string[], word: 'and' | 'or'): string {
  const sorted = names.toSorted((one, other) => one.localeCompare(other, 'en', { numeric: true }))
  const last = sorted.pop() ?? ''
  return sorted.length === 0 ? last : `${sorted.join(', ')} ${word} ${last}`
}
