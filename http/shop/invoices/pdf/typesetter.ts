/**
 * Breaks text into lines and draws them. PDFKit alone would print blanks for missing characters, and Arabic
 * words in reverse order.
 */

import bidiPackage from 'bidi-js'
import { sumBy } from 'es-toolkit/math'
import { fonts, type Face } from './fonts.ts'

/** How a text looks. `size` is in points. */
export type Style = { readonly font: keyof typeof fonts; readonly size: number; readonly color: string }
/** A line that fits its column. */
export type Line = { readonly text: string; readonly style: Style }

// The cast is needed because the package's types describe an ES module, but Node.js loads it as CommonJS.
const bidi = (bidiPackage as unknown as typeof bidiPackage.default)()
const rightToLeft = /[\p{sc=Arabic}\p{sc=Hebrew}\p{sc=Nko}]/u
/**
 * The most UTF-16 code units in a line, and so in one call to the font library, whose time and memory can
 * grow faster than the text. A page has room for about 130 letters in a line. The width alone is no bound,
 * because some characters have none, and because a text has to be shaped before its width is known.
 */
export const lineLengthMax = 200
/**
 * Matches the combining marks, such as accents, that follow the first eight on one letter. No language needs
 * that many, and they would pile up over the neighboring lines.
 */
const surplusMarks = /(?<=\p{M}{8})\p{M}+/gu

/** Returns the height of a line, in points. */
export function getLineHeight({ style }: Line): number {
  return style.size * 1.4
}

/** Measures, wraps and draws the text of one PDF. */
export class Typesetter {
  /** Whether a symbol was left out, because the font lacks it. */
  hasOmitted = false
  readonly #pdf: PDFKit.PDFDocument
  /** The color of the last text, and its page. */
  #last: { page: PDFKit.PDFPage; color: string } | undefined

  constructor(pdf: PDFKit.PDFDocument) {
    this.#pdf = pdf
  }

  /**
   * Returns the width of a text on one line, in points. Of a longer text, it measures what a line can hold.
   */
  measure(text: string, style: Style): number {
    return this.#pdf.widthOfString(this.#toPrintable(text, this.#use(style)).slice(0, lineLengthMax))
  }

  /** Breaks a text at its spaces, and inside a word that is wider than a line. An empty text has no lines. */
  wrap(text: string, style: Style, width: number): Line[] {
    if (text === '') return []
    const fits = (part: string): boolean =>
      part.length <= lineLengthMax && this.#pdf.widthOfString(part.trimEnd()) <= width
    return text.split('\n').flatMap((paragraph) => {
      const printable = this.#toPrintable(paragraph, this.#use(style))
      // If the whole text fits, return it at once. Trying it word by word would shape fragments that are
      // never drawn.
      if (fits(printable)) return { text: printable.trimEnd(), style }
      const words = printable.split(/(?<=[ -])/)
      const parts = words.flatMap((word) => (fits(word) ? [word] : Array.from(word)))
      const lines: Line[] = []
      while (parts.length > 0) {
        // Find the number of parts in the line by binary search. Adding one letter at a time would shape a
        // long word once for each of its letters.
        let count = 1
        for (let step = 128; step >= 1; step /= 2)
          if (count + step <= parts.length && fits(parts.slice(0, count + step).join(''))) count += step
        lines.push({ text: parts.splice(0, count).join('').trimEnd(), style })
      }
      return lines
    })
  }

  /**
   * Draws a line of text. With the anchor `start`, its left edge is at `x`, and with `end`, its right edge.
   */
  draw({ text, style }: Line, x: number, y: number, anchor: 'start' | 'end'): void {
    const face = this.#use(style)
    // Set the color only if it changes. Repeating the color for each line would add about 3 kB to a page.
    const { page } = this.#pdf
    if (this.#last?.page !== page || this.#last.color !== style.color) this.#pdf.fillColor(style.color)
    this.#last = { page, color: style.color }
    const runs = rightToLeft.test(text) ? toVisualRuns(text, face) : [text]
    // Pass `features` for right-to-left text. That makes PDFKit shape the run as a whole, instead of word by
    // word.
    const options = { lineBreak: false, ...(rightToLeft.test(text) && { features: [] }) }
    const widths = runs.map((run) => this.#pdf.widthOfString(run, options))
    let left = anchor === 'start' ? x : widths.reduce((rest, width) => rest - width, x)
    for (const [index, run] of runs.entries()) {
      this.#pdf.text(run, left, y, options)
      left += widths[index]!
    }
  }

  #use({ font, size }: Style): Face {
    this.#pdf.font(fonts[font]).fontSize(size)
    return fonts[font]
  }

  #toPrintable(text: string, face: Face): string {
    const printable = toPrintable(text, face)
    this.hasOmitted ||= printable.missingCount > 0
    return printable.text
  }
}

/**
 * Leaves out each character that the font lacks, and each run of surplus marks. Returns the resulting text
 * and the number of omissions.
 */
function toPrintable(text: string, face: Face): { text: string; missingCount: number } {
  const isInFont = (character: string): boolean => face.hasGlyphForCodePoint(character.codePointAt(0)!)
  let missingCount = 0
  const omit = (): string => {
    missingCount += 1
    return ''
  }
  const printable = text
    .normalize('NFC')
    // Replace thin and narrow spaces by a plain no-break space. ICU versions differ in which of them they put
    // into amounts and dates, and every node must render the same PDF.
    .replaceAll(/[\u2009\u202F]/g, '\u00A0')
    .replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]/gu, ' ')
    .replaceAll(/(?!\u200C)\p{Default_Ignorable_Code_Point}/gu, '')
    .replaceAll(/[^ -~]/gu, (character) => {
      if (isInFont(character)) return character
      // If the font lacks a character, try its Unicode compatibility form, such as `kg` for `㎏`, or `1` for a
      // full-width digit.
      const equivalent = character.normalize('NFKD')
      return Array.from(equivalent).every(isInFont) ? equivalent : omit()
    })
    .replaceAll(surplusMarks, omit)
  return { text: printable, missingCount }
}

/**
 * Returns whether a font lacks a letter, a digit or a currency sign of a text. Another symbol, such as an
 * emoji, doesn't count.
 */
export function lacksLetters(text: string): boolean {
  return countUnprintable(text.replaceAll(/[^\p{L}\p{N}\p{Sc}]/gu, '')) > 0
}

/** Counts the characters of a text that can't be printed, once for each font that lacks them. */
export function countUnprintable(text: string): number {
  return sumBy(Object.values(fonts), (face) => toPrintable(text, face).missingCount)
}

/**
 * Splits a line into runs of text that each have one writing direction, and returns the runs in their visual
 * order from left to right. It follows the Unicode bidirectional algorithm (UAX #9).
 */
function toVisualRuns(text: string, face: Face): string[] {
  const embedding = bidi.getEmbeddingLevels(text)
  const { levels } = embedding
  const mirrored = bidi.getMirroredCharactersMap(text, levels)
  const runs: number[][] = []
  for (const index of bidi.getReorderedIndices(text, embedding)) {
    const previous = runs.at(-1)?.at(-1)
    if (previous !== undefined && levels[previous] === levels[index]) runs.at(-1)!.push(index)
    else runs.push([index])
  }
  return runs.map((indexes) => {
    const logical = indexes
      .toSorted((one, other) => one - other)
      .map((at) => mirrored.get(at) ?? text[at])
      .join('')
    // The font library fontkit decides from a run's script whether to draw it right to left. That is wrong
    // for Arabic digits, and for a run of only punctuation. If fontkit's direction differs from that of the
    // bidirectional algorithm, reverse the run here to compensate.
    const isRight = (face.layout(logical).direction === 'rtl') === (levels[indexes[0]!]! % 2 === 1)
    return isRight ? logical : Array.from(logical).toReversed().join('')
  })
}
