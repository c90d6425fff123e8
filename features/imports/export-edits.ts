/** Reduces a product of Souk's own export to what was edited in the file. */

import { quote } from '#http/core/csv/cells.ts'
import { toNameKey } from '#node/shop/catalog/attributes.ts'
import type { ProductFields, ProductPatch } from '#node/shop/catalog/product.ts'
import { matchVariants } from '#node/shop/catalog/variant-matching.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { ascending, descending } from '#util/comparators.ts'
import { withValues } from '#util/message.ts'
import { selectStock } from './exported-stock.ts'
import {
  mark,
  markVariant,
  productColumns,
  productNames,
  variantColumns,
  variantNames,
  type ExportedValues,
} from './exported-values.ts'
import type { FileProduct, FileVariant } from './formats/format.ts'
import { shopifyTitles, type ShopifyField } from './formats/shopify-columns.ts'
import type { Warn } from './warnings.ts'

/** What the file's product is compared with. */
export type Comparison = {
  readonly before: ProductFields | null
  /** A note with another origin is ignored. See `markOrigin`. */
  readonly origin: string
  /** If set, the notes only identify the variants, and all values apply. */
  readonly restores: boolean
  readonly warn: Warn
}

type Product = { readonly fields: Omit<ProductPatch, 'variants'>; readonly variants: readonly FileVariant[] }
/** A row that stands for an exported variant. `current` is undefined if that variant was deleted since. */
type Original = { readonly note: ExportedValues; readonly current: Variant | undefined }

const deletedProductWarning =
  'These products were deleted or got another handle after the export. You have not edited them in the file, so they are not created again.'
const deletedVariantWarning =
  'Variants were deleted after the export. You have not edited them in the file, so they are not created again.'
const sortedWarning =
  'The rows were sorted after the export. The variants keep their order, which you can change in the product’s form.'

function isUnedited({ patch }: FileVariant, note: ExportedValues, name: (typeof variantNames)[number]) {
  return patch[name] === undefined || markVariant(patch, name) === note.variant[variantNames.indexOf(name)]
}

/**
 * Finds the rows that stand for exported variants. A copied row has the note of its original, so a note
 * belongs to the row that is most like the exported one. A row is another variant if both its options and its
 * SKU were edited, or if it was given the options of another variant.
 */
function findOriginals(rows: readonly FileVariant[], { before, origin }: Comparison) {
  const known = before?.variants ?? []
  const byId = new Map(known.map((variant) => [mark(variant.id), variant]))
  const byOptions = new Map(known.map((variant) => [mark(variant.options), variant]))
  const claims = rows.flatMap((row) => {
    const { patch, exportedValues: note } = row
    if (note?.origin !== origin || (patch.id !== undefined && mark(patch.id) !== note.id)) return []
    const [hasOptions, hasSku, hasTitle] = (['options', 'sku', 'title'] as const).map((name) =>
      isUnedited(row, note, name),
    )
    const current = byId.get(note.id)
    const isOther = !hasSku || (byOptions.get(mark(patch.options)) ?? current) !== current
    if (patch.id === undefined && !hasOptions && isOther) return []
    return { row, note, current, likeness: 4 * Number(hasOptions) + 2 * Number(hasSku) + Number(hasTitle) }
  })
  const originals = new Map<FileVariant, Original>()
  for (const group of Map.groupBy(claims, ({ note }) => note.id).values()) {
    const { row, note, current } = group.sort(descending(({ likeness }) => likeness))[0]!
    originals.set(row, { note, current })
  }
  // A variant that was deleted and added again has another id.
  const lost = [...originals].filter(([, { current }]) => current === undefined)
  const found = new Set(originals.values().map(({ current }) => current))
  const matches = matchVariants(
    lost.map(([{ patch }]) => ({ ...patch, id: undefined })),
    known.filter((variant) => !found.has(variant)),
  )
  for (const [at, [row, { note }]] of lost.entries()) originals.set(row, { note, current: matches[at] })
  return originals
}

function isRowUnedited(row: FileVariant, note: ExportedValues): boolean {
  const stock = row.exportedStock ? selectStock(row.stock, row.exportedStock, false) : null
  return stock === null && variantNames.every((name) => isUnedited(row, note, name))
}

/** Returns whether the exported variants have another order in the file than they had in the export. */
function isReordered(rows: FileVariant[], originals: Map<FileVariant, Original>): boolean {
  const exported = rows.flatMap((row) =>
    originals.get(row)?.current ? originals.get(row)!.note.position : [],
  )
  return exported.some((position, at) => position < (exported[at - 1] ?? 0))
}

/** Gives the exported variants the shop's order. New rows stay in place. */
function keepOrder(rows: FileVariant[], originals: Map<FileVariant, Original>, known: readonly Variant[]) {
  const getCurrent = (row: FileVariant) => originals.get(row)?.current
  const existing = rows.filter(getCurrent)
  const positions = new Map(known.map((variant, at) => [variant, at]))
  const sorted = existing.sort(ascending((row) => positions.get(getCurrent(row)!)!)).values()
  return rows.map((row) => (getCurrent(row) ? sorted.next().value! : row))
}

function warnOfKept(warn: Warn, field: string): void {
  warn(
    'assumption',
    withValues(
      '{field} has changed in the shop since the export, and not in the file, so it is left alone.',
      {
        field: quote(field),
      },
    ),
  )
}

/**
 * Returns the product without the values that were not edited, and warns of those that the shop has changed
 * since. Returns null if the product was deleted since, and not edited. Whatever is new keeps all its values.
 * @param isCsv Whether warnings name columns instead of fields.
 * @param keepsOptions Whether the variants' options count as edited.
 */
export function selectEdits(
  product: Product,
  comparison: Comparison,
  { isCsv = false, keepsOptions = false } = {},
): Product | null {
  const { before, restores, warn } = comparison
  if (product.variants.every(({ exportedValues }) => exportedValues === undefined)) return product
  const originals = findOriginals(product.variants, comparison)
  const identify = (row: FileVariant): FileVariant => {
    const current = originals.get(row)?.current
    return current ? { ...row, patch: { ...row.patch, id: current.id } } : row
  }
  if (restores) return { ...product, variants: product.variants.map(identify) }

  const reportKept = (name: string, column: ShopifyField | null): void =>
    warnOfKept(warn, isCsv && column ? shopifyTitles[column][0] : name)
  const fields = { ...product.fields }
  const marks = findProductMarks(product, comparison)
  for (const [at, name] of productNames.entries()) {
    if (fields[name] === undefined || mark(fields[name]) !== marks?.fields[at]) continue
    if (before && mark(before[name]) !== marks.fields[at]) reportKept(name, productColumns[name])
    delete fields[name]
  }
  const rows = product.variants.filter((row) => {
    const original = originals.get(row)
    return original === undefined || original.current !== undefined || !isRowUnedited(row, original.note)
  })
  if (before === null) {
    if (rows.length > 0 || productNames.some((name) => fields[name] !== undefined)) return product
    warn('assumption', deletedProductWarning)
    return null
  }
  if (rows.length < product.variants.length) warn('assumption', deletedVariantWarning)

  // People sort a sheet to find its rows, and not to arrange the variants.
  const isMoved = isReordered(rows, originals)
  if (isMoved && isCsv) warn('assumption', sortedWarning)
  const ordered = isMoved && !isCsv ? rows : keepOrder(rows, originals, before.variants)
  const variants = ordered.map((row) => {
    const { note, current } = originals.get(row) ?? {}
    if (note === undefined || current === undefined) return row
    const patch = { ...row.patch, id: current.id }
    for (const name of variantNames) {
      if (patch[name] === undefined || !isUnedited(row, note, name)) continue
      if (name === 'options' && keepsOptions) continue
      if (markVariant(current, name) !== markVariant(row.patch, name)) reportKept(name, variantColumns[name])
      delete patch[name]
    }
    return { ...row, patch }
  })
  return { fields, variants }
}

/**
 * Calls `select`, and first settles whose export the product is from. A note of another cluster is from before
 * a restore, or from a shop that was copied, if it has one of the `formerOrigins` or names one of the product's
 * variants. Its unedited values may be old, or what staff want back. So `keepsShop` is asked, if the shop has
 * other values, or lacks the product.
 */
export function selectByOrigin<Selected>(
  { variants }: Pick<Product, 'variants'>,
  comparison: Comparison & { readonly formerOrigins: readonly string[] },
  keepsShop: () => boolean,
  select: (comparison: Comparison) => Selected,
): Selected {
  const { before, origin, formerOrigins, restores } = comparison
  const notes = variants.flatMap(({ exportedValues }) => exportedValues ?? [])
  if (restores || notes.every((note) => note.origin === origin)) return select(comparison)
  const ids = new Set(before?.variants.map(({ id }) => mark(id)))
  const related = notes.find((note) => ids.has(note.id) || formerOrigins.includes(note.origin))
  if (related === undefined || related.origin === origin) return select(comparison)
  const adopted = { ...comparison, origin: related.origin }
  let keptCount = 0
  select({ ...adopted, warn: () => void (keptCount += 1) })
  return select(keptCount > 0 && keepsShop() ? adopted : comparison)
}

function findProductMarks({ variants }: Product, { origin }: Comparison): ExportedValues['product'] {
  return variants.find(({ exportedValues: note }) => note?.origin === origin && note.product)?.exportedValues
    ?.product
}

/**
 * Like `selectEdits`, for a CSV file. There each attribute is a cell of its own, and the rows that staff have
 * left in the file may have only some of the images.
 */
export function selectEditedCells(product: FileProduct, comparison: Comparison): FileProduct | null {
  const { before, origin, restores, warn } = comparison
  const notes = product.variants.flatMap(({ exportedValues: note }) => (note?.origin === origin ? note : []))
  if (notes.length === 0) return product
  const marks = restores ? undefined : findProductMarks(product, comparison)
  // Columns whose names differ only in case hold one attribute.
  const cellsByKey = Map.groupBy(product.fields.attributes ?? [], ({ name }) => toNameKey(name))
  const attributes = [...cellsByKey].flatMap(([key, cells]) => {
    const given = mark(cells.flatMap(({ values }) => values))
    if (marks === undefined || given !== (marks.attributes.get(mark(key)) ?? '')) return cells
    const current = before?.attributes.find(({ name }) => toNameKey(name) === key)
    if (before && mark(current?.values) !== given) warnOfKept(warn, cells[0]!.name)
    return []
  })
  const optionNames = product.optionNames.filter(Boolean)
  const hasOptions = product.variants.some(({ patch }) => mark(patch.options) !== '')
  const edits = selectEdits(
    {
      fields: { ...product.fields, attributes: undefined, images: product.images[0] && product.images },
      variants: product.variants,
    },
    { ...comparison, restores: restores || (before === null && attributes.length > 0) },
    {
      isCsv: true,
      keepsOptions: hasOptions && marks !== undefined && mark(optionNames) !== marks.optionNames,
    },
  )
  if (edits === null || before === null) return edits && product
  const { images = [], ...fields } = edits.fields
  const isPartial = product.isContinuation === true || edits.variants.length < before.variants.length
  const exported = new Set(isPartial && !restores ? notes.map(({ rowImage }) => rowImage) : [])
  const current = new Set(before.images.map(({ src }) => src))
  return {
    ...product,
    fields: { ...fields, attributes },
    variants: edits.variants,
    images: images.filter(({ src }) => current.has(src) || !exported.has(mark(src))),
  }
}
