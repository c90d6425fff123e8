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
