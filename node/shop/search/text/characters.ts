/** Normalization and folding of characters. Nothing here depends on a locale, and no result is stored. */

const nonAscii = /[^\0-\x7f]/
/**
 * These characters are replaced before Unicode normalization (NFKC), which would turn "™" into letters, "1½"
 * into "11⁄2" and "´" into a space.
 */
const apostrophes = /[‘’ʼ´′]/g
const inchMarks = /[“”″]/g
const separators = /[™℠\u200b]|(?<=\d)(?=[¼-¾⅐-⅞])/g
const hyphens = /[\u200c\u2010-\u2013\u2212]/g
const ignorable = /\p{Default_Ignorable_Code_Point}|\u0640/gu
/**
 * Matches long runs of combining marks. They are truncated, because Unicode normalization sorts each run in
 * quadratic time.
 */
const longMarkRuns = /([\p{M}\uff9e\uff9f]{8})[\p{M}\uff9e\uff9f]+/gu
/**
 * Non-Latin digits, which are converted to ASCII. In `digits`, each script's zero has a code point that ends
 * in hex 0. In `indicDigits`, it ends in hex 6.
 */
const digits = /[٠-٩۰-۹๐-๙໐-໙၀-၉០-៩]/g
const indicDigits = /[०-९০-৯੦-੯૦-૯୦-୯௦-௯౦-౯೦-೯൦-൯]/g

/**
 * Marks that people omit when they type: accents, Hebrew and Arabic vowels, and the nukta. Other Indic marks
 * are letters.
 */
const optionalMarks = /[\u0300-\u036f]|[\u0591-\u05c7]|[\u064b-\u065f]|\u0670|\u093c|\u09bc|\u0a3c/g

type Replacements = Readonly<Record<string, string>>
/** Letters that have no decomposition, but that people type as other letters. */
// prettier-ignore
const plainLetters: Replacements = {
  ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ħ: 'h', ı: 'i', ə: 'e',
  ς: 'σ', ґ: 'г', ة: 'ه', ى: 'ي', ی: 'ي', ک: 'ك', 'ँ': 'ं',
}
/** Letters that people also type as two letters. */
const expandedLetters: Replacements = { ä: 'ae', ö: 'oe', ü: 'ue', å: 'aa', ø: 'oe', đ: 'dj' }

function createReplacer(replacements: Replacements): (text: string) => string {
  const pattern = new RegExp(Object.keys(replacements).join('|'), 'g')
  return (text) => text.replaceAll(pattern, (letter) => replacements[letter] ?? letter)
}
const replacePlainLetters = createReplacer(plainLetters)
const expandLetters = createReplacer(expandedLetters)

/** Lowercases a text, and unifies its widths, ligatures, digits and punctuation. It keeps accents. */
export function normalize(text: string): string {
  if (!nonAscii.test(text)) return text.toLowerCase()
  return text
    .replaceAll(apostrophes, "'")
    .replaceAll(inchMarks, '"')
    .replaceAll(separators, ' ')
    .replaceAll(hyphens, '-')
    .replaceAll(ignorable, '')
    .replaceAll(longMarkRuns, '$1')
    .normalize('NFKC')
    .replaceAll('İ', 'i')
    .replaceAll('⁄', '/')
    .replaceAll('×', 'x')
    .replaceAll(digits, (digit) => String(digit.charCodeAt(0) % 16))
    .replaceAll(indicDigits, (digit) => String((digit.charCodeAt(0) % 16) - 6))
    .toLowerCase()
}

/** Removes the accents of a normalized text: "kühl" becomes "kuhl". */
export function fold(text: string): string {
  if (!nonAscii.test(text)) return text
  return replacePlainLetters(text.normalize('NFD').replaceAll(optionalMarks, '').normalize('NFC'))
}

/**
 * Returns the ways to type a normalized word without accents: "kuhl" and "kuehl" for "kühl". The first is
 * `fold`'s.
 */
export function listSpellings(word: string): string[] {
  if (!nonAscii.test(word)) return [word]
  const expanded = expandLetters(word)
  return expanded === word ? [fold(word)] : [fold(word), fold(expanded)]
}

/** Converts katakana to hiragana. */
export function toHiragana(text: string): string {
  return text.replaceAll(/[ァ-ヶ]/g, (kana) => String.fromCharCode(kana.charCodeAt(0) - 0x60))
}

/**
 * Converts a name to a URL handle as Shopify does: `Men's Light Blue` becomes `mens-light-blue`. A name
 * without letters or digits is only normalized.
 */
export function toHandle(text: string): string {
  const lower = normalize(text)
  const words = fold(lower)
    .replaceAll(/['"]/g, '')
    .match(/[\p{L}\p{M}\p{N}]+/gu)
  return words?.join('-') ?? lower
}
