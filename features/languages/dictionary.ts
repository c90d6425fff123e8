/**
 * A language's dictionary maps the merchant's texts to their translations, as a gettext catalog does. Its
 * entries are records, so they reach every node and every backup.
 */

import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import type { NodeApi } from '#node/api.ts'
import type { Attribute } from '#node/shop/catalog/attributes.ts'
import { descriptionLengthMax } from '#node/shop/catalog/product.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import { isPaymentText } from '#node/shop/theme/schema/payment-texts.ts'
import { SizedCache } from '#util/cache-budget.ts'
import { text } from '#util/id-schemas.ts'
import { LruMap } from '#util/lru.ts'
import { toValueContext } from '#util/text-contexts.ts'
import { type editsKind, editSchema } from './node/entries.ts'
import { toKindName } from './node/entry-ids.ts'
import { languagesModule } from './node/module.ts'

/** The most entries of a dictionary. */
const entriesMax = 500_000
/** The size of the cache of each dictionary, in characters. */
const cacheLengthMax = 4_000_000
/**
 * Longer texts are not cached. A page has many short texts, such as the titles in a list, but only a few long
 * texts, which would evict the short ones.
 */
const cachedSourceLengthMax = 200
/** The values of a smaller option go through the cache, because other products often share them. */
const preloadedValuesMin = 100
/** How many preloaded options are kept. That is enough for any one product. */
const preloadedOptionsMax = 10

/** The schema of a stored entry. */
export const entrySchema = z.object({
  id: text(),
  /**
   * Separates the translations of equal texts. It is a `TextContext`, the key of one of Souk's own messages
   * (such as `cart.title`), or empty for a general entry. The context of one product names the product's id.
   * See `toEntryId`.
   */
  context: text(),
  /** Where the original was when it was translated. See `Original`. */
  place: text(),
  source: text(),
  translation: text().min(1).max(descriptionLengthMax),
  /**
   * Set if staff have deleted the translation, and a general entry or an earlier wording would otherwise apply.
   * `translation` then repeats the original.
   */
  isDeleted: z.literal(true).optional(),
})

/** The kind of the records that hold the edits. */
export const editRecords = defineRecords({
  name: 'text-edits' satisfies typeof editsKind,
  noun: 'text-edit',
  schema: editSchema,
  idField: 'id',
  countMax: Infinity,
  secretFields: [],
})

/** Returns whether the entries with this context tell shoppers where to pay. Only owners may write them. */
export function isAboutPayment(context: string): boolean {
  return context === 'payment' || isPaymentText(context)
}

/** Returns the table that holds the dictionaries of all languages. */
export function dictionariesOf({ node }: AppContext) {
  return node.servicesOf(languagesModule).dictionaries
}

/** The dictionary of one language, in the local replica. */
export class Dictionary {
  /** The kind of the records that hold the entries. */
  readonly kind
  /** The dictionaries of all languages. The response cache does not track its reads. */
  readonly table
  readonly locale: string
  readonly #records: NodeApi['records']
  readonly #cache = new SizedCache<string, string>(cacheLengthMax)
  /** The translations of the options that were preloaded last, by context. They would flood `#cache`. */
  readonly #preloaded = new LruMap<string, Map<string, string | null>>(preloadedOptionsMax)
  #cachedRevision = 0

  constructor(node: Pick<NodeApi, 'records' | 'servicesOf'>, locale: string) {
    this.#records = node.records
    this.locale = locale
    this.table = node.servicesOf(languagesModule).dictionaries
    this.kind = defineRecords({
      name: toKindName(locale),
      noun: 'translation',
      plural: 'translations',
      schema: entrySchema,
      idField: 'id',
      countMax: entriesMax,
      detailFields: ['source', 'translation', 'isDeleted'],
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
   * Returns the log index of the last change of the dictionary, of the edits or of a product's handle. The
   * response cache tracks this read, so any such change renders the pages of the language again.
   */
  revision(): number {
    const records = this.#records
    return Math.max(records.revision(this.kind), records.revision(editRecords), records.renameRevision())
  }

  /** Returns the translation of a merchant's text that shoppers read, or null if they read the original. */
  find(source: string, context: string): string | null {
    this.#dropOutdated()
    const preloaded = this.#preloaded.peek(context)?.get(source)
    if (preloaded !== undefined) return preloaded
    const key = `${context}\0${source}`
    let translation = this.#cache.get(key)
    if (translation === undefined) {
      translation = this.table.find(this.locale, source, context) ?? ''
      if (source.length <= cachedSourceLengthMax)
        this.#cache.set(key, translation, 100 + key.length + translation.length)
    }
    return translation || null
  }

  /** Reads the translations of an option's values in one query, if they are many. */
  preload({ name, values }: Attribute): void {
    if (values.length < preloadedValuesMin) return
    this.#dropOutdated()
    const context = toValueContext(name)
    this.#preloaded.set(context, this.table.findEach(this.locale, values, context))
  }

  #dropOutdated(): void {
    const revision = this.revision()
    if (revision === this.#cachedRevision) return
    this.#cachedRevision = revision
    this.#cache.clear()
    this.#preloaded.clear()
  }
}
