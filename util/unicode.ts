/**
 * Longest text that is normalized. No name, code or number is as long, and normalization can take quadratic
 * time.
 */
const normalizedLengthMax = 2_000

/**
 * The lowercase Latin letters that can't be turned into ASCII by removing an accent, and how they are spelled
 * in ASCII.
 */
export const plainSpellings: { readonly [letter: string]: string } = {
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  þ: 'th',
  ı: 'i',
}

/**
 * Returns untrusted text in a Unicode normalization form (UAX #15), or unchanged if it exceeds
 * `normalizedLengthMax`.
 */
export function normalizeUnicode(text: string, form: 'NFC' | 'NFKC' | 'NFKD'): string {
  return text.length > normalizedLengthMax ? text : text.normalize(form)
}

/** Replaces line breaks and other control characters with spaces, as the header of an email requires. */
export function toOneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').trim()
}

/** Returns the start of a text from outside, well-formed and with spaces in place of control characters. */
export function toExcerpt(text: string, lengthMax: number): string {
  return truncate(text, lengthMax).replaceAll(/\p{Cc}+/gu, ' ')
}

/** Returns the first `lengthMax` code units of a text. If the cut splits a character, U+FFFD takes its place. */
export function truncate(text: string, lengthMax: number): string {
  return text.slice(0, lengthMax).toWellFormed()
}
