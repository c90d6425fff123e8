import { formatMessage, type Message } from '#util/message.ts'
import type { ImportWarning } from './schemas.ts'

/** The maximum number of distinct warning messages in one import. */
const importWarningsMax = 100
/** The most products that one warning of an import names. */
const importWarningProductsMax = 1_000
/** The size limit, across all warnings of an import, of the lists of affected products. */
const importWarningsSizeBytesMax = 256 * 1024

/**
 * Reports that something in a file was not imported in full, or that the import had to guess its meaning.
 * Identical messages are merged into one warning with a count.
 */
export type Warn = (code: ImportWarning['code'], message: Message) => void

/** The warning about a new price for variants that are on sale. */
export const regularPriceWarning =
  'Variants are on sale, so this sets their sale price. Their regular price stays, and returns when the sale ends.'

/** The warning about the addresses in a list that were erased. */
export const erasedWarning = 'People whose data was erased were not imported again.'

type Subject = ImportWarning['products'][number]

/** How many products a warning names even if the earlier warnings have used up the size limit. */
const productsMin = 5
const overflowMessage = 'There are more kinds of warnings than this list can hold.'

/** The warnings of one import. It counts every product, and names a bounded number of them. */
export class Warnings {
  #byMessage = new Map<string, ImportWarning & { lastLine: number }>()
  #leftBytes = importWarningsSizeBytesMax

  /** Adds a warning about a product, or about the whole file if there is no `subject`. */
  add(code: ImportWarning['code'], given: Message, subject?: Subject): void {
    const fits = this.#byMessage.size < importWarningsMax || this.#byMessage.has(formatMessage(given))
    const message = fits ? given : overflowMessage
    const warning = this.#byMessage.getOrInsertComputed(formatMessage(message), () => ({
      code,
      message,
      count: 0,
      products: [],
      lastLine: -1,
    }))
    if (subject === undefined || subject.line === warning.lastLine) return
    warning.lastLine = subject.line
    warning.count += 1
    const { length } = warning.products
    if (length >= importWarningProductsMax || (length >= productsMin && this.#leftBytes < 0)) return
    this.#leftBytes -= Buffer.byteLength(JSON.stringify(subject))
    warning.products.push(subject)
  }

  /** Adds the warnings of `other` to this list, which must be empty. */
  copyFrom(other: Warnings): void {
    this.#byMessage = structuredClone(other.#byMessage)
    this.#leftBytes = other.#leftBytes
  }

  list(): ImportWarning[] {
    return [...this.#byMessage.values()].map(({ lastLine: _line, ...warning }) => warning)
  }
}
