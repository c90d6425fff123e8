/**
 * Does for the other fields what `exported-stock.ts` does for the stock. Each variant of an export has a
 * note with a checksum, called a mark, of each exported value. A value that still has its mark was not
 * edited. Marks are computed from parsed values, so a program may save 12.50 as 12,5. They consist of
 * consonants, so that replacing a word or a number in the whole file doesn't change them.
 */

import { crc32 } from 'node:zlib'
import { normalizeCell } from '#http/core/csv/cells.ts'
import { toNameKey } from '#node/shop/catalog/attributes.ts'
import type { Audience } from '#node/shop/catalog/fields.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { variantTitle, type VariantPatch } from '#node/shop/catalog/variant.ts'
import type { Handle } from '#util/ids.ts'
import type { ShopifyField } from './formats/shopify-columns.ts'

/** The marked fields of a product, each with its column. Notes are read by position, so only append. */
export const productColumns = {
  title: 'title',
  description: 'description',
  vendor: 'vendor',
  category: 'type',
  tags: 'tags',
  status: 'status',
  seoTitle: 'seoTitle',
  seoDescription: 'seoDescription',
  metadata: 'metadata',
  isGiftCard: 'giftCard',
  images: 'imageSrc',
  options: null,
  attributes: null,
} as const satisfies { [name in keyof Product]?: ShopifyField | null }

/** The marked fields of a variant, each with its column. Notes are read by position, so only append. */
export const variantColumns = {
  sku: 'sku',
  title: 'variantTitle',
  options: null,
  price: 'price',
  compareAtPrice: 'compareAtPrice',
  saleEndsAt: 'currentSaleEnd',
  scheduledSale: 'salePrice',
  cost: 'cost',
  image: 'variantImage',
  barcode: 'barcode',
  weightGrams: 'grams',
  taxable: 'taxable',
  requiresShipping: 'requiresShipping',
  taxClass: 'taxClass',
  unitPriceMeasurement: 'totalMeasure',
  metadata: 'variantMetadata',
  customsCode: 'customsCode',
  originCountry: 'originCountry',
  releaseDate: 'releaseDate',
  shippingClass: 'shippingClass',
} as const satisfies { [name in Exclude<keyof VariantPatch, 'id'>]: ShopifyField | null }

/** The names of `productColumns`, in their order. */
export const productNames = Object.keys(productColumns) as (keyof typeof productColumns)[]
/** The names of `variantColumns`, in their order. */
export const variantNames = Object.keys(variantColumns) as (keyof typeof variantColumns)[]

/** The marks in a note. */
export type ExportedValues = {
  /** See `markOrigin`. */
  readonly origin: string
  readonly id: string
  /** The variant's position in its product. It is the only part that is no mark. */
  readonly position: number
  /** The URL of the image in the variant's row. */
  readonly rowImage: string
  /** In the order of `variantNames`. */
  readonly variant: readonly string[]
  /** Only a product's first variant has this. `fields` is in the order of `productNames`. */
  readonly product?: {
    readonly fields: readonly string[]
    readonly optionNames: string
    /** The name and the values of each attribute. */
    readonly attributes: ReadonlyMap<string, string>
  }
}

const digits = 'bcdfghjklmnpqrstvwxz'
/** The length limit of a note. It is about twice that of the longest. */
const noteLengthMax = 2_500
const notePattern = new RegExp(`^was [${digits}._]+$`)

function encode(number: number): string {
  const rest = Math.floor(number / digits.length)
  return (rest === 0 ? '' : encode(rest)) + digits[number % digits.length]!
}

function decode(text: string): number {
  return text.split('').reduce((sum, digit) => sum * digits.length + digits.indexOf(digit), 0)
}

/** Returns a text that is the same for equal values. It is empty for null, false, and whatever is empty. */
export function toText(value: unknown): string {
  if (typeof value === 'string') return normalizeCell(value)
  if (typeof value === 'number' || value === true) return String(value)
  if (typeof value !== 'object' || value === null) return ''
  const entries = Object.entries(value).filter(([, item]) => item !== undefined)
  return entries
    .map(([key, item]) => `${key}\0${toText(item)}\0`)
    .sort()
    .join('\u0001')
}

/** Returns the mark of a value. */
export function mark(value: unknown): string {
  const text = toText(value)
  return text && encode(crc32(text))
}

/** Returns the mark of a variant's field. A title that follows from the options counts as empty. */
export function markVariant(variant: VariantPatch, name: (typeof variantNames)[number]): string {
  return name === 'title' && variant.title === variantTitle(variant.options ?? {}) ? '' : mark(variant[name])
}

/** Returns the mark that keeps a note from applying in another shop, or to a copy under another handle. */
function markOrigin(cluster: string | null, handle: Handle): string {
  return mark([cluster, handle])
}

/** The id of this cluster, and those of the clusters from which it was restored or recovered. */
export type Clusters = { readonly cluster: string | null; readonly formerClusters: readonly string[] }

/** Returns the origin of a product's notes in this cluster, and in each former cluster. */
export function markOrigins({ cluster, formerClusters }: Clusters, handle: Handle) {
  const formerOrigins = formerClusters.map((former) => markOrigin(former, handle))
  return { origin: markOrigin(cluster, handle), formerOrigins }
}

/** Returns the note of each variant. A hidden cost has no mark, because trying all amounts would reveal it. */
export function formatExportedValues(product: Product, cluster: string | null, audience: Audience): string[] {
  const { handle, variants, images, options, attributes } = product
  const origin = markOrigin(cluster, handle)
  const ofProduct = [
    productNames.map((name) => mark(product[name])),
    [mark(options.map(({ name }) => name))],
    attributes.flatMap(({ name, values }) => [mark(toNameKey(name)), mark(values)]),
  ]
  return variants.map((variant, at) => {
    const shown = audience === 'cost-readers' ? variant : { ...variant, cost: undefined }
    const parts = [
      [origin, mark(variant.id), encode(at), mark(images[at]?.src)],
      variantNames.map((name) => markVariant(shown, name)),
      ...(at === 0 ? ofProduct : []),
    ]
    const text = parts.map((marks) => marks.join('.')).join('_')
    return `was ${mark(text)}_${text}`
  })
}

/** Reads one note of `formatExportedValues`. Returns undefined if it is none, or was changed. */
export function parseExportedValues(note: string): ExportedValues | undefined {
  if (note.length > noteLengthMax || !notePattern.test(note)) return undefined
  const [checksum, ...parts] = note.slice('was '.length).split('_')
  if (checksum !== mark(parts.join('_'))) return undefined
  const [head = [], variant = [], fields, [optionNames = ''] = [], pairs = []] = parts.map((part) =>
    part.split('.'),
  )
  const [origin = '', id = '', position = '', rowImage = ''] = head
  const attributes = new Map(
    pairs.flatMap((name, at) => (at % 2 === 0 && name !== '' ? [[name, pairs[at + 1] ?? '']] : [])),
  )
  const product = fields && { product: { fields, optionNames, attributes } }
  return { origin, id, position: decode(position), rowImage, variant, ...product }
}
