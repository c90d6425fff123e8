/**
 * A language's dictionary maps the merchant's texts to their translations, as a gettext catalog does. Its
 * entries are records, so they reach every node and every backup.
 */

import { z } from 'zod'
import type { NodeApi } from '#node/api.ts'
import { descriptionLengthMax } from '#node/shop/catalog/product.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import { isPaymentText } from '#node/shop/theme/schema/payment-texts.ts'
import { text } from '#util/id-schemas.ts'
import { LruMap } from '#util/lru.ts'
import { toEntryId, toKindName } from './node/entry-ids.ts'

export { toEntryId }

/** The size of the cache of each dictionary, in characters. */
const cacheLengthMax = 4_000_000
/**
 * Longer texts are not cached. A page has many short texts, such as the titles in a list, but only a few long
 * texts, which would evict the short ones.
 */
const cachedSourceLengthMax = 200

/** The schema of a stored entry. */
export const entrySchema = z.object({
  id: text(),
  /**
   * Separates the translations of equal texts, like gettext's `msgctxt`. It is `payment` for a text that says
   * where to pay, the key of one of Souk's own messages (such as `cart.title`), or else empty.
   */
  context: text(),
  /** Where the original was when it was translated. See `MerchantText`. */
  place: text(),
  source: text(),
  translation: text().min(1).max(descriptionLengthMax),
})

/** Returns whether the entries with this context tell shoppers where to pay. Only owners may write them. */
export function isAboutPayment(context: string): boolean {
  return context === 'payment' || isPaymentText(context)
}

/** The dictionary of one language, in the local replica. */
export class Dictionary {
  /** The kind of the records that hold the entries. */
  readonly kind
  readonly #records: NodeApi['records']
  readonly #cache = new LruMap<string, string>(cacheLengthMax)
  #cachedRevision = 0

  constructor(records: NodeApi['records'], locale: string) {
    this.#records = records
    this.kind = defineRecords({
      name: toKindName(locale),
      noun: 'translation',
      plural: 'translations',
      schema: entrySchema,
      idField: 'id',
      countMax: 500_000,
      detailFields: ['source', 'translation'],
      secretFields: [],
      // Keep the cache of parsed records small, because `find` caches the translations more compactly.
      cacheLengthMax: 100_000,
      // Only a text about payment is audited in full. `writeEntries` summarizes the others.
      toAudited: ({ context, place, translation }) => ({
        subject: `${locale}: ${place}`,
        fields: isAboutPayment(context) ? { translation } : {},
      }),
    })
  }

  /**
   * Returns the log index of the dictionary's last change. The response cache tracks this read, so any change
   * of the dictionary renders the pages of its language again.
   */
  revision(): number {
    return this.#records.revision(this.kind)
  }

  /** Returns the translation of `source`, or null if it has none. */
  find(source: string, context = ''): string | null {
    const revision = this.revision()
    if (revision !== this.#cachedRevision) this.#cache.clear()
    this.#cachedRevision = revision
    const key = context === '' ? source : `${context}\0${source}`
    let translation = this.#cache.get(key)
    if (translation === undefined) {
      translation = this.#records.find(this.kind, toEntryId(source, context))?.value.translation ?? ''
      if (source.length <= cachedSourceLengthMax)
        this.#cache.set(key, translation, 100 + key.length + translation.length)
    }
    return translation || null
  }
}
