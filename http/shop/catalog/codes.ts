/** Finds variants by a code that staff have scanned or typed, or that a file has. */

import type { AppContext } from '#http/core/context.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import { dropSymbology } from '#util/barcodes.js'
import { skuSchema } from '#util/id-schemas.ts'

/** The most variants with one SKU that are listed. */
const candidatesMax = 20

/** Leaves out the variants of archived products, unless there are no others. */
export function preferInUse(all: readonly VariantInfo[]): readonly VariantInfo[] {
  const inUse = all.filter(({ status }) => status !== 'archived')
  return inUse.length > 0 ? inUse : all
}

type ListByCode = (code: string) => readonly VariantInfo[]
/** Lists the variants with a SKU in any letter case, with a barcode, or with a code that may be either. */
export type CodeFinder = Readonly<Record<'bySku' | 'byBarcode' | 'byCode', ListByCode>>

/** Returns the functions that find variants. One call serves any number of codes. */
export async function loadCodes({ node: { catalog } }: AppContext): Promise<CodeFinder> {
  const listIds = await catalog.barcodes.load()
  const bySku: ListByCode = (code) => {
    const sku = skuSchema.safeParse(dropSymbology(code)).data
    return sku === undefined ? [] : preferInUse(catalog.variantsBySkuInAnyCase(sku, candidatesMax))
  }
  const byBarcode: ListByCode = (code) =>
    preferInUse(listIds(code).flatMap((id) => catalog.variant(id) ?? []))
  const byCode: ListByCode = (code) => {
    const all = [...bySku(code), ...byBarcode(code)]
    return preferInUse([...new Map(all.map((info) => [info.id, info])).values()])
  }
  return { bySku, byBarcode, byCode }
}
