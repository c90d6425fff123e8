import { truncate } from '#util/unicode.ts'

/**
 * Maximum length of a title's sort key, which bounds the index size. Titles with equal keys are sorted by
 * handle.
 */
const titleKeyLengthMax = 80
const marks = /\p{M}/gu

/** Lowercases a text and removes its accents. */
function normalizeText(text: string): string {
  // Strips combining marks first, because Unicode normalization sorts each run of them in quadratic time.
  return text.replaceAll(marks, '').normalize('NFD').replaceAll(marks, '').toLowerCase()
}

/** Returns the sort key of a title. It is stored, so it must not change. */
export function titleKey(title: string): string {
  return truncate(normalizeText(title), titleKeyLengthMax)
}
