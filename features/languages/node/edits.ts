/**
 * Links an edited text to its earlier wording, in the same log entry as the edit. It observes the commands,
 * so every route to an edit is covered: a form, the API, an import and an extension.
 */

import { sumBy } from 'es-toolkit/math'
import type { Command, Observer } from '#node/core/log/commands.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { observeProductRenames } from '#node/shop/catalog/renames.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import { shippingClassesName } from '#node/shop/catalog/shipping-class.ts'
import { automaticSetting } from '#node/shop/discounts/discounts-table.ts'
import { settingsKind, type RecordsWrite } from '#node/shop/records/commands.ts'
import { changesMax } from '#node/shop/records/messages.ts'
import { renameRowsMax } from '#node/shop/records/product-ids.ts'
import type { LogIndex } from '#util/ids.ts'
import { toProductContext } from '#util/text-contexts.ts'
import type { DictionaryTable } from './dictionary-table.ts'
import { editsKind, type Edit } from './entries.ts'
import { hashText, isMessageContext, isValueContext } from './entry-ids.ts'
import { listProductTexts } from './product-texts.ts'
import { compareTexts, findReplaced } from './replacements.ts'
import { isSameText } from './same-text.ts'
import {
  listCheckoutTexts,
  listShippingClassTexts,
  listCollectionTexts,
  listLookTexts,
  listPageTexts,
  listPromotionTexts,
  listVendorTexts,
  type Original,
} from './texts.ts'

/** The most earlier wordings of a text that an edit names. Each language may have translated another. */
const earlierMax = 10
/** If a product's options have more values than this, only the first `firstValuesMax` of each are compared. */
const allValuesMax = 2_500
const firstValuesMax = 20
/** How many names a command looks up in other products, and in how many of those. A value needs their JSON. */
const lookupsMax = 4
const lookupProductsMax = 5_000
const valueLookupProductsMax = 1_000

/** The texts of a product, a record or a setting, before and after a command. */
type Change = {
  readonly before: Original[]
  readonly after: Original[]
  /** For a product: its handles before and after the command. */
  readonly handles?: readonly [before: string, after: string]
}

/** Returns the texts of the brand, including the merchant's wordings of Souk's own messages. */
function listBrandTexts(brand: { readonly texts?: object }): Original[] {
  const wordings = Object.entries(brand.texts ?? {}) as [string, string][]
  return [
    ...listLookTexts('brand', brand),
    ...wordings.map(([key, source]) => ({ source, context: key, place: `messages/${key}` })),
  ]
}

/**
 * Returns the texts of a product that a command compares. A product's options can have 20,000 values if each
 * only repeats another. Comparing them would take too long, so only the first of such values count.
 */
function listComparedTexts(product: Product): Original[] {
  const count = sumBy(product.options, ({ values }) => values.length)
  const end = count > allValuesMax ? firstValuesMax : undefined
  const options = product.options.map(({ name, values }) => ({ name, values: values.slice(0, end) }))
  return listProductTexts({ ...product, options })
}

/** Lists the texts of a stored value, by the kind of its record or the name of its setting. */
const listers = new Map<string, (name: string, value: object) => Original[]>([
  ['pages', listPageTexts],
  ['collections', listCollectionTexts],
  ['vendors', listVendorTexts],
  ['settings/brand', (_, value) => listBrandTexts(value)],
  ['settings/theme', listLookTexts],
  ['settings/checkout.settings', (_, value) => listCheckoutTexts(value)],
  [`settings/${shippingClassesName}`, (_, value) => listShippingClassTexts(value)],
  [`settings/${automaticSetting}`, (_, value) => listPromotionTexts(Object.values(value))],
  ['settings/payment-methods', (_, value) => listCheckoutTexts({}, value)],
])

/** The settings with texts that have a command of their own, by the kind of that command. */
const writtenSettings = new Map([
  ['checkout.configure', 'checkout.settings'],
  ['shipping-classes.configure', shippingClassesName],
  ['discount.put', automaticSetting],
])

/** Writes the edits of each command. */
export class EditRecorder {
  #edits: Edit[] = []
  readonly #dictionaries: DictionaryTable
  readonly #catalog: CatalogRows['products']
  /** For the running command: whether other products have a name, by its context and its wording. */
  readonly #lookups = new Map<string, boolean>()
  /** False below feature level 5, where all voters must store the same edits as 1.0.0 does. */
  #findsMoves = false
  /** The products that the running command has changed. */
  #products: [before: Product | null, after: Product | null][] = []

  constructor(
    dictionaries: DictionaryTable,
    { variants, products }: Pick<CatalogRows, 'variants' | 'products'>,
  ) {
    this.#catalog = products
    this.#dictionaries = dictionaries
    variants.changedByCommand.on((...versions) => this.#products.push(versions))
  }

  /**
   * Returns the edits of the last command. After a dry run, they are the edits that the command would cause.
   */
  listLast(): readonly Edit[] {
    return this.#edits
  }

  /** Implements the module's `observe`. */
  observe(rows: CatalogRows, command: Command): ReturnType<Observer<CatalogRows>> {
    this.#products = []
    this.#edits = []
    this.#lookups.clear()
    const { body } = command
    const setting = writtenSettings.get(body.kind)
    const written: readonly { kind: string; id: string; previousId?: string | undefined }[] =
      setting !== undefined
        ? [{ kind: settingsKind, id: setting }]
        : body.kind === 'records.write'
          ? (body as typeof body & RecordsWrite).changes
          : []
    const records = written.flatMap(({ kind, id, previousId = id }) => {
      const list = listers.get(kind === settingsKind ? `${kind}/${id}` : kind)
      if (list === undefined) return []
      const read = (storedId: string): Original[] => {
        const { json = '{}', details = '' } = rows.records.get(kind, storedId) ?? {}
        try {
          return list(id, { ...JSON.parse(json), ...JSON.parse(details || '{}') } as object)
        } catch {
          // The command `records.write` stores unchecked JSON. Shoppers don't read an invalid value either.
          return []
        }
      }
      return { before: read(previousId), readAfter: () => read(id) }
    })
    return (result: unknown, index: LogIndex) => {
      if (records.length + this.#products.length === 0) return
      const locales = this.#dictionaries.listLocales()
      // A language without a dictionary still has Souk's own translations, which an edit can outdate.
      if (locales.length === 0 && (records.length === 0 || !rows.records.getHead(settingsKind, 'languages')))
        return
      this.#findsMoves = rows.supports({ level: 5 })
      const renames = new Map<string, string>()
      observeProductRenames(command, (from, to) => renames.set(to, from))?.(result, index)
      const changes = records.map(({ before, readAfter }) => ({ before, after: readAfter() }))
      const ended: string[] = []
      for (const change of [...changes, ...this.#listProductChanges(renames)])
        this.#link(change, locales, command, ended)
      // All rows of a log entry must fit into one page when they are replicated. A text beyond that limit is
      // listed as untranslated.
      const rowsMax = Math.max(0, changesMax - written.length - renameRowsMax * renames.size)
      // Several products can get the same new wording. If that only reformats the text of any, store that
      // edit.
      const byId = new Map<string, Edit>()
      for (const edit of this.#edits) if (!byId.get(edit.id)?.corrected.length) byId.set(edit.id, edit)
      const edits = [...byId.values()].slice(0, rowsMax)
      for (const id of ended.slice(0, rowsMax - edits.length)) rows.records.delete(editsKind, id, index)
      // An import runs after its request, so only its commands' bodies name the author.
      const { by = command.actor?.name } = body as { by?: string }
      for (const edit of edits)
        rows.records.set({ kind: editsKind, id: edit.id, json: JSON.stringify({ ...edit, by }) }, index)
    }
  }

  /** Returns the changed products. A command reports a renamed product as a deletion and a creation. */
  #listProductChanges(renames: ReadonlyMap<string, string>): Change[] {
    const earlier = new Map(this.#products.map(([before]) => [before?.handle as string | undefined, before]))
    const renamed = new Set(renames.values())
    return this.#products.flatMap(([own, after]) => {
      const before = own ?? earlier.get(renames.get(after?.handle ?? '') ?? '')
      if (!before || (after === null && renamed.has(before.handle))) return []
      const { handle } = after ?? before
      const old = listComparedTexts({ ...before, handle })
      const texts = after === null ? [] : listComparedTexts(after)
      // Most changes, such as of prices, leave the texts alone.
      if (handle === before.handle && JSON.stringify(old) === JSON.stringify(texts)) return []
      return { before: old, after: texts, handles: [before.handle, handle] as const }
    })
  }

  /** Returns the ids that a text's entries can have: the shared id, and the id of the product's own entry. */
  #listIds({ source, context }: Original, handle: string | undefined): string[] {
    const own = context === 'product' && handle !== undefined ? [toProductContext({ handle })] : []
    return [context, ...own].map((one) => this.#dictionaries.toId(source, one))
  }

  /** Returns whether a product that the command has not changed has a category, a tag or a value. */
  #isElsewhere({ context, source }: Original): boolean {
    const key = `${context}/${source}`
    if (this.#lookups.has(key) || this.#lookups.size === lookupsMax) return this.#lookups.get(key) === true
    const changed = this.#products.flatMap(([, after]) => after?.handle ?? [])
    const isFound =
      context === 'category' || context === 'tag'
        ? this.#catalog.hasName(context, source, changed, lookupProductsMax)
        : this.#catalog.hasValue(context.slice('option:'.length), source, changed, valueLookupProductsMax)
    this.#lookups.set(key, isFound)
    return isFound
  }

  /**
   * Returns whether a product has moved from the name `old` to the name `text`, which rewords nothing. That is
   * so if others already had the new name, or if the product has left the old name to others. An import rewords
   * a name in many commands, so the latter counts only for a request that changes one product, and a name that
   * has an edit is never the target of a move.
   */
  #isMove(text: Original, old: Original, { actor }: Command): boolean {
    const { context, source } = text
    if (context !== 'category' && context !== 'tag' && !isValueContext(context)) return false
    if (isSameText(old.source, source, 'plain')) return false
    const hadIt = ([before]: [Product | null, unknown]): boolean =>
      context === 'tag'
        ? before?.tags.includes(source) === true
        : context === 'category' && before?.category === source
    const isAlone = actor !== undefined && this.#products.length === 1
    const hasMoved =
      this.#products.some(hadIt) || this.#isElsewhere(text) || (isAlone && this.#isElsewhere(old))
    return hasMoved && this.#dictionaries.getEdit(this.#dictionaries.toId(source, context)) === null
  }

  /** Adds the edits of one change to `#edits`, and the ids of the edits that it supersedes to `ended`. */
  #link(change: Change, locales: string[], command: Command, ended: string[]): void {
    const { body, clusterTimeMs } = command
    const dictionaries = this.#dictionaries
    const { before, after, handles: [oldHandle, product] = [] } = change
    const listEdits = (texts: Original[]): Edit[] =>
      dictionaries
        .filterKnown([], texts)
        .flatMap((text) => (isMessageContext(text.context) ? [] : this.#listIds(text, product)))
        .flatMap((id) => dictionaries.getEdit(id) ?? [])
        .filter((edit) => edit.product === oldHandle)
    // The dashboard finds the text of an edit through the product's handle, so the edit follows a new handle.
    for (const edit of oldHandle === product ? [] : listEdits(after)) this.#edits.push({ ...edit, product })
    const { added, gone, removed } = compareTexts(before, after)
    // Keep an edit of the formatting or of another product, because other products may have the same wording.
    for (const { id, corrected } of listEdits(gone)) if (corrected.length === 0) ended.push(id)
    // All wordings of a message share one entry, so its edit names the translated wordings by their hashes.
    // A message without any entry gets an edit too, because Souk has translated its built-in wording.
    const wordings = new Map(removed.map(({ context, source }) => [context, source]))
    const keys = [...removed, ...added].map((original) => original.context).filter(isMessageContext)
    for (const id of new Set(keys)) {
      const translated = locales.flatMap((locale) => dictionaries.getEntry(locale, id)?.source ?? [])
      const hashes = new Set([hashText(wordings.get(id) ?? ''), ...(dictionaries.getEdit(id)?.earlier ?? [])])
      const earlier = [...hashes.intersection(new Set(translated.map(hashText)))]
      this.#edits.push({ id, earlier, corrected: [], clusterTimeMs })
    }
    // Souk itself replaces the URL of a picture at another host with the URL of its copy.
    const html = body.kind === 'remote-images.rewrite' ? 'html-text' : 'html'
    const replaced = findReplaced(added, removed)
    const known = new Set(dictionaries.filterKnown(locales, [...replaced.values()]))
    for (const [text, old] of replaced) {
      if (isMessageContext(text.context) || !known.has(old)) continue
      if (product !== undefined && this.#findsMoves && this.#isMove(text, old, command)) continue
      const previousIds = this.#listIds(old, product)
      for (const [at, id] of this.#listIds(text, product).entries()) {
        const { earlier, reformatted } = this.#listEarlier(id, previousIds[at]!, locales)
        if (earlier.length === 0) continue
        const isSame =
          old.context === text.context && isSameText(old.source, text.source, text.isHtml ? html : 'plain')
        this.#edits.push({ id, earlier, corrected: isSame ? reformatted : [], product, clusterTimeMs })
      }
    }
  }

  /**
   * Returns the translated wordings that lead to the wording `id` through the wording `previous`.
   * `reformatted` are those of them whose translations `previous` showed.
   */
  #listEarlier(id: string, previous: string, locales: string[]) {
    const dictionaries = this.#dictionaries
    const { earlier: older = [], corrected = [] } = dictionaries.getEdit(previous) ?? {}
    const missed = [previous, ...older]
      .filter((one) => dictionaries.hasOnlyEarlier(locales, one, id))
      .slice(0, earlierMax)
    // Another product may already read its translations through an edit to the same wording.
    const earlier = missed.length > 0 && dictionaries.getEdit(id)?.corrected.length ? [] : missed
    return { earlier, reformatted: earlier.filter((one) => one === previous || corrected.includes(one)) }
  }
}
