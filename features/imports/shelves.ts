/**
 * Decides what a file's quantities mean: the units on a shelf or those that can still be sold, and of which stock.
 */

import { slugify } from '#http/core/ui/format.ts'
import { matchVariants } from '#node/shop/catalog/variant-matching.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { type VariantStock } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import type { VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { importBatchProductsMax, type LineChange } from './batches.ts'
import type { FormatContext } from './formats/format.ts'
import type { Question } from './questions.ts'
import type { Run } from './run.ts'
import type { StoreChange } from './stock.ts'
import { asksToKeep, stockQuestion } from './undoing.ts'

const quantityQuestion: Question<'on-hand' | 'available'> = {
  id: 'quantity',
  text: 'Open orders have yet to ship some of these products. What do the quantities in the file mean?',
  choices: {
    'on-hand': 'What is on the shelf. Take off the units of open orders.',
    available: 'What can still be sold. The units of open orders are already taken off.',
  },
}

const locationsQuestion: Question<'all' | 'some'> = {
  id: 'locations',
  text: 'This file names locations, and your shop has one stock. Does the file have all locations that you sell from?',
  choices: {
    all: 'Yes. Their sum replaces the stock.',
    some: 'No. Leave the stock as it is.',
  },
}

const untrackedWarning =
  'Variants that are not tracked got no quantity in a store. Give them one in the main stock first.'

/** Returns the function that asks which stock a location is. Without an answer, it is part of the main stock. */
export function createLocationFinder({ shop, questions }: Run): NonNullable<FormatContext['findStock']> {
  const stores = shop.node.stock.listStores()
  if (stores.length === 0) return () => (questions.ask(locationsQuestion) === 'some' ? null : {})
  const choices = {
    main: 'The main stock',
    ...Object.fromEntries(
      stores.map(({ id, name }) => [`store.${id}`, withValues('The store {name}', { name })]),
    ),
    skip: 'None. Leave it out.',
  }
  const found = new Map<string, ReturnType<NonNullable<FormatContext['findStock']>>>()
  return (name) =>
    found.getOrInsertComputed(name, () => {
      const text = withValues('Which stock is the location {name}?', { name: name.slice(0, 100) })
      const answer =
        questions.ask<string>({ id: `location.${slugify(name, 'en') || '-'}`, text, choices }) ?? 'main'
      return answer === 'skip' ? null : { store: /^store\.(.+)/.exec(answer)?.[1] }
    })
}

type GetStock = (variant: VariantId, store?: StoreId) => VariantStock

function hasQuantity(stock: NonNullable<LineChange['stock']>[number] | undefined) {
  return typeof stock === 'object' && stock?.quantity !== undefined && stock.round === undefined
}

/** Returns the id of each variant that exists and gets a quantity of which the shelf may differ. */
function listCounted(
  { shop, dryRun, questions }: Run,
  { change, stock = [], shelves }: LineChange,
): (VariantId | undefined)[] {
  if (shelves === undefined || !stock.some(hasQuantity)) return []
  const meaning =
    shelves.meaning ?? (dryRun ? 'unknown' : (questions.findAnswer(quantityQuestion) ?? 'available'))
  if (meaning === 'available' && !shelves.onHand?.length) return []
  const variants = shop.node.catalog.product(change.handle)?.variants ?? []
  return matchVariants(change.fields.variants ?? [], variants).map((match, at) =>
    hasQuantity(stock[at]) ? match?.id : undefined,
  )
}

/** Returns the item with the quantities that can be sold in the main stock. */
function takeOffCommitted(
  { questions }: Run,
  item: LineChange,
  ids: readonly (VariantId | undefined)[],
  getStock: GetStock,
): LineChange {
  const { change, line, shelves } = item
  const expectedQuantities: NonNullable<LineChange['expectedQuantities']> = []
  const stock = item.stock?.map((given, at) => {
    const id = ids[at]
    expectedQuantities.push('*')
    if (id === undefined || typeof given !== 'object' || given?.quantity === undefined) return given
    const { committed = 0, level } = getStock(id)
    const ask = () =>
      committed > 0
        ? questions.ask(quantityQuestion, { handle: change.handle, line })
        : questions.findAnswer(quantityQuestion)
    if (!shelves?.onHand?.includes(id) && (shelves?.meaning ?? ask()) !== 'on-hand') return given
    // An order that is placed meanwhile would not be taken off.
    expectedQuantities[at] = level?.quantity ?? null
    return { ...given, quantity: given.quantity - committed }
  })
  return { ...item, stock, ...(expectedQuantities.some((one) => one !== '*') && { expectedQuantities }) }
}

function listStoreChanges(
  { tally }: Run,
  { change, stock, line, shelves }: LineChange,
  getStock: GetStock,
): StoreChange[] {
  return (shelves?.stores ?? []).flatMap(({ variant, store, units, isOnHand }) => {
    const at = change.fields.variants?.findIndex(({ id }) => id === variant) ?? -1
    const { committed = 0, level } = getStock(variant, store)
    if (level === null && !hasQuantity(stock?.[at])) {
      tally.warnings.add('unsupported', untrackedWarning, { handle: change.handle, line })
      return []
    }
    const [before, quantity] = [level?.quantity ?? 0, units - (isOnHand ? committed : 0)]
    return at < 0 || before === quantity ? [] : [{ at, variant, store, before, quantity }]
  })
}

async function resolveGroup<Item extends LineChange>(run: Run, items: readonly Item[]): Promise<Item[]> {
  const ids = items.map((item) => listCounted(run, item))
  const inStores = items.flatMap(({ shelves }) => shelves?.stores ?? [])
  const wanted = [
    ...ids.flat().flatMap((variant) => (variant ? { variant, store: undefined } : [])),
    ...inStores,
  ]
  const levels = new Map<string, VariantStock>()
  for (const [store, own] of Map.groupBy(wanted, (one) => one.store)) {
    const found = await run.shop.node.stock.getLevels(
      own.map(({ variant }) => variant),
      { store },
    )
    for (const one of found) levels.set(`${store ?? ''}/${one.variant}`, one)
  }
  const getStock: GetStock = (variant, store) => levels.get(`${store ?? ''}/${variant}`)!
  return items.map((item, at) => {
    const differing = listStoreChanges(run, item, getStock)
    const isKept = differing.length > 0 && item.isRepeated && asksToKeep(run, stockQuestion, item)
    const storeChanges = isKept ? [] : differing
    const converted = ids[at]!.length === 0 ? item : takeOffCommitted(run, item, ids[at]!, getStock)
    return { ...item, ...converted, ...(storeChanges.length > 0 && { storeChanges }) }
  })
}

/**
 * Gives each change the quantities that can be sold, and asks what a quantity means if that matters.
 * @throws `no-primary`
 */
export async function* resolveShelves<Item extends LineChange>(
  run: Run,
  items: AsyncIterable<Item>,
): AsyncGenerator<Item> {
  run.questions.findAnswer(quantityQuestion)
  let group: Item[] = []
  let variantsCount = 0
  for await (const item of items) {
    variantsCount += item.change.fields.variants?.length ?? 0
    if (group.push(item) < importBatchProductsMax && variantsCount < variantsMax) continue
    yield* await resolveGroup(run, group)
    group = []
    variantsCount = 0
  }
  yield* await resolveGroup(run, group)
}
