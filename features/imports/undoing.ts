/**
 * Finds the values with which a file would undo sales or edits: those that repeat the product's last import,
 * while the shop has another value by now. Such a value may be from an old file, or a supplier's true figure,
 * so the preview asks. A value that differs from the last import is news, and applies.
 */

import { isEqual } from 'es-toolkit/predicate'
import { setAttributes } from '#node/shop/catalog/attributes.ts'
import { joinStamps, splitStamps, type LastImport } from '#node/shop/catalog/import-stamps.ts'
import type { Product, ProductFields, ProductPatch } from '#node/shop/catalog/product.ts'
import { matchVariants } from '#node/shop/catalog/variant-matching.ts'
import type { Variant, VariantPatch } from '#node/shop/catalog/variant.ts'
import {
  applyImportedStock,
  isSameLevel,
  type ImportedStock,
  type StockLevel,
} from '#node/shop/stock/stock.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import { importBatchProductsMax, type LineChange } from './batches.ts'
import { productNames, toText, variantNames } from './exported-values.ts'
import type { Question } from './questions.ts'
import type { Run } from './run.ts'
import { stampProduct, stampVariant, stockKeys, toAttributeKey, toFieldKey, type Stamps } from './stamps.ts'

/** Asked of a file that would undo sales or counts. */
export const stockQuestion: Question<'keep' | 'overwrite'> = {
  id: 'stock',
  text: 'This file repeats stock that you have imported before, but sales or counts have changed that stock since. Which is right?',
  choices: {
    keep: 'Keep the stock in the shop',
    overwrite: 'Take the stock from the file. Units that were sold can be sold again.',
  },
}

/** Asked of a file that would undo edits. */
export const editsQuestion: Question<'keep' | 'overwrite'> = {
  id: 'edits',
  text: 'This file has earlier values of products that were changed or deleted in the shop. Which is right?',
  choices: {
    keep: 'Keep the changes in the shop, and import only what is new in the file',
    overwrite: 'Take the values from the file, and undo those changes',
  },
}

const keptWarnings = {
  stock: 'Stock that has changed since the last import is left alone, as you chose.',
  edits: 'What was changed or deleted in the shop since the last import is left alone, as you chose.',
}

/** The most variants whose last imports and stock are read at once. */
const groupVariantsMax = 2_048
const identityKeys = (['sku', 'options'] as const).map((name) => toFieldKey(variantNames.indexOf(name)))

type Levels = ReadonlyMap<VariantId, StockLevel | null>
/** Returns whether the file's value with this key repeats an earlier import. */
type Repeats = (key: string) => boolean

/** A product of the file, with what the shop knows of it. */
type Known = {
  readonly item: LineChange
  readonly last: LastImport
  readonly before: Product
  /** The variant that each variant of the file changes. */
  readonly matches: readonly (Variant | undefined)[]
  /** Set if another file has followed this one. All of its values are old then. */
  readonly isSuperseded: boolean
}

function compareStamps({ isSuperseded }: Known, given: Stamps, stored: string | undefined): Repeats {
  const last = splitStamps(stored)
  return (key) => isSuperseded || given.get(key) === last.get(key)
}

function differs(one: unknown, other: unknown): boolean {
  return !isEqual(one, other) && toText(one) !== toText(other)
}

/** Returns the product's own fields without those that would undo an edit. */
function keepFields(known: Known, after: ProductFields): ProductPatch {
  const { item, last, before } = known
  const fields = { ...item.change.fields }
  const repeats = compareStamps(known, stampProduct(fields), last.product)
  // Options follow the variants, and attributes are compared one by one.
  for (const [at, name] of productNames.entries()) {
    if (name === 'options' || name === 'attributes') continue
    if (repeats(toFieldKey(at)) && differs(after[name], before[name])) delete fields[name]
  }
  const hadAttributes = splitStamps(last.product).has(toFieldKey(productNames.indexOf('attributes')))
  if (fields.attributes === undefined || !hadAttributes) return fields
  const findValues = ({ attributes }: ProductFields, key: string) =>
    attributes.find(({ name }) => toAttributeKey(name) === key)?.values ?? []
  const kept = [...after.attributes, ...before.attributes].flatMap(({ name }) => {
    const key = toAttributeKey(name)
    const values = findValues(before, key)
    return repeats(key) && differs(findValues(after, key), values) ? [[key, { name, values }] as const] : []
  })
  if (kept.length > 0) fields.attributes = setAttributes(fields.attributes, [...new Map(kept).values()])
  return fields
}

function toIdentity(stamps: Stamps): string {
  return identityKeys.map((key) => stamps.get(key)).join()
}

/**
 * Returns each variant of the file without the fields that would undo an edit. It is null if it would bring
 * back a variant that was deleted or renamed.
 */
function keepVariants(known: Known, after: ProductFields): (VariantPatch | null)[] {
  const { item, last, matches } = known
  const merged = new Map(after.variants.map((variant) => [variant.id, variant]))
  const matched = new Set<string | undefined>(matches.map((match) => match?.id))
  const others = Object.entries(last.variants).filter(([id]) => !matched.has(id))
  const former = new Set(others.map(([, list]) => toIdentity(splitStamps(list))))
  return (item.change.fields.variants ?? []).map((given, at) => {
    const [match, stamps] = [matches[at], stampVariant(given)]
    if (match === undefined) return former.has(toIdentity(stamps)) ? null : given
    const repeats = compareStamps(known, stamps, last.variants[match.id])
    const patch = { ...given }
    for (const [index, name] of variantNames.entries())
      if (repeats(toFieldKey(index)) && differs(merged.get(match.id)?.[name], match[name])) delete patch[name]
    if (isEqual(patch, given)) return given
    // A title that follows from the options stays with them.
    if (patch.options !== given.options) delete patch.title
    return { ...patch, id: match.id }
  })
}

/** Returns the item without the values that would undo an edit, or null if it has none. */
function keepEdits({ shop: { node } }: Run, known: Known, item: LineChange): LineChange | null {
  const { change } = item
  const after = node.catalog.merge(change)
  if (after === null) return null
  const [fields, variants] = [keepFields(known, after), keepVariants(known, after)]
  const given = change.fields.variants ?? []
  if (isEqual(fields, change.fields) && variants.every((patch, at) => patch === given[at])) return null
  // The rules of sales may store a value in another form, so that it only seems to differ.
  if (node.catalog.preview([change]).outcomes[0]?.outcome === 'unchanged') return null
  if (variants.some((patch, at) => patch === null || patch.options !== given[at]!.options))
    delete fields.options
  const select = <Value>(list: readonly Value[]) => list.filter((_, at) => variants[at] !== null)
  const left = variants.filter((patch) => patch !== null)
  const stamps = change.stamps && { ...change.stamps, variants: select(change.stamps.variants) }
  return {
    ...item,
    change: { ...change, fields: { ...fields, variants: left[0] && left }, ...omitUndefined({ stamps }) },
    stock: item.stock && select(item.stock),
    stockLines: item.stockLines && select(item.stockLines),
  }
}

/** Returns the stock of each variant without the parts that would undo a change, or null if it has none. */
function keepStock(known: Known, levels: Levels): LineChange['stock'] | null {
  const { item, last, matches } = known
  const kept = item.stock?.map((stock, at): ImportedStock | null => {
    const match = matches[at]
    if (stock === null || match === undefined) return stock
    const level = levels.get(match.id) ?? null
    const repeats = compareStamps(known, stampVariant({}, stock), last.variants[match.id])
    const undoes = (key: string, part: ImportedStock) =>
      repeats(key) && !isSameLevel(level, applyImportedStock(level, part))
    if (typeof stock === 'string') return undoes(stockKeys.state, stock) ? null : stock
    const { quantity, allowsOversell, round } = stock
    const left = { ...stock }
    // A quantity that was edited in an export has a round, and applies only once anyway.
    if (round === undefined && undoes(stockKeys.quantity, { quantity })) delete left.quantity
    if (undoes(stockKeys.allowsOversell, { allowsOversell })) delete left.allowsOversell
    return left
  })
  return isEqual(kept, item.stock) ? null : kept
}

/** Asks whether the shop's values stay, and notes it in the report if they do. */
export function asksToKeep(
  { tally, questions }: Run,
  question: Question,
  { change, line }: LineChange,
): boolean {
  const subject = { handle: change.handle, line }
  const keeps = questions.ask(question, subject) === 'keep'
  if (keeps) tally.warnings.add('assumption', keptWarnings[question.id as 'stock' | 'edits'], subject)
  return keeps
}

function review(run: Run, known: Known, levels: Levels): LineChange {
  const stock = keepStock(known, levels)
  const item = stock && asksToKeep(run, stockQuestion, known.item) ? { ...known.item, stock } : known.item
  const kept = run.restores ? null : keepEdits(run, known, item)
  const reviewed = kept && asksToKeep(run, editsQuestion, item) ? kept : item
  // The quantities of stores have no stamps of their own, so they repeat only if the whole file does.
  return known.last.files.includes(run.fileStamp) ? { ...reviewed, isRepeated: true } : reviewed
}

async function reviewGroup(run: Run, items: readonly LineChange[]): Promise<LineChange[]> {
  const { catalog, stock } = run.shop.node
  const handles = items.map(({ change: { handle, previousHandle } }) =>
    previousHandle && catalog.hasProduct(previousHandle) ? previousHandle : handle,
  )
  const lasts = await catalog.listLastImports(handles)
  const all = items.map((item, at): Known | undefined => {
    const last = lasts[at]
    const before = last && catalog.product(handles[at]!)
    if (!last || !before) return undefined
    const matches = matchVariants(item.change.fields.variants ?? [], before.variants)
    return { item, last, before, matches, isSuperseded: last.files.slice(0, -1).includes(run.fileStamp) }
  })
  const ids = all.flatMap((known) => known?.matches.filter((_, at) => known.item.stock?.[at]) ?? [])
  const current = await stock.getLevels(ids.flatMap((match) => match?.id ?? []))
  const levels = new Map(current.map(({ variant, level }) => [variant, level]))
  return items.flatMap((item, at) => {
    const known = all[at]
    if (known !== undefined) return review(run, known, levels)
    const wasDeleted = lasts[at] !== null && !run.restores
    if (!wasDeleted || !asksToKeep(run, editsQuestion, item)) return item
    return run.tally.leaveAlone({ handle: item.change.handle, line: item.line }, []) ?? []
  })
}

function addStamps({ fileStamp: file }: Run, item: LineChange): LineChange {
  const { fields } = item.change
  const variants = (fields.variants ?? []).map((patch, at) =>
    joinStamps(stampVariant(patch, item.stock?.[at])),
  )
  return {
    ...item,
    change: { ...item.change, stamps: { file, product: joinStamps(stampProduct(fields)), variants } },
  }
}

/**
 * Adds the stamps to each change, asks about the values that would undo something, and drops them if that is
 * the answer. An import that keeps nothing reads nothing.
 * @throws `no-primary`
 */
export async function* checkUndoing<Item extends LineChange>(
  run: Run,
  items: AsyncIterable<Item>,
): AsyncGenerator<Item> {
  const keeps = [stockQuestion, editsQuestion].map((question) => run.questions.findAnswer(question))
  if (!run.shop.node.catalog.recordsImports()) return yield* items
  const isChecked = run.dryRun || keeps.includes('keep')
  let group: LineChange[] = []
  let variantsCount = 0
  const flush = async () => (group.length === 0 ? [] : await reviewGroup(run, group)) as Item[]
  for await (const item of items) {
    const stamped = addStamps(run, item) as Item
    if (!isChecked) {
      yield stamped
      continue
    }
    variantsCount += item.change.fields.variants?.length ?? 0
    if (group.push(stamped) < importBatchProductsMax && variantsCount < groupVariantsMax) continue
    yield* await flush()
    group = []
    variantsCount = 0
  }
  yield* await flush()
}
