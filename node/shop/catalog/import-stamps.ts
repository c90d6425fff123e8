/**
 * What files last gave each product, so that an import can tell whether a file repeats a value that the shop
 * has changed since. The importing node computes a short checksum of each value, called a stamp.
 */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { variantsMax } from './variant.ts'

/** The length of a stamp. */
export const stampLength = 4
/** How many stamps are remembered for a product or a variant. Each name of an attribute has one. */
const stampsMax = 250

/** The stamps of one change. `product` and `variants` are lists of `joinStamps`. */
export const importStampsSchema = z.object({
  file: text().max(20),
  product: text(),
  /** In the order of the change's variants. */
  variants: z.array(text()).max(variantsMax),
})
/** The stamps of one change. */
export type ImportStamps = z.infer<typeof importStampsSchema>

export const lastImportSchema = z.object({
  /** The newest file is last. */
  files: z.array(text()),
  product: text(),
  /** By id. It includes variants that were deleted since. */
  variants: z.record(text(), text()),
})
/** The newest stamp of each value that a file has given a product. */
export type LastImport = z.infer<typeof lastImportSchema>

/** Writes stamps, each after its key, as in `a3fGh.cX0-k`. */
export function joinStamps(stamps: ReadonlyMap<string, string>): string {
  return Array.from(stamps, ([key, stamp]) => key + stamp)
    .slice(-stampsMax)
    .join('.')
}

/** Reverses `joinStamps`. */
export function splitStamps(list = ''): Map<string, string> {
  const parts = list.split('.').filter(Boolean)
  return new Map(parts.map((part) => [part.slice(0, -stampLength), part.slice(-stampLength)]))
}

/** Returns the `later` stamps, and those of the `earlier` ones whose keys they lack. */
export function mergeStamps(earlier: string | undefined, later: string): string {
  return !earlier || earlier === later ? later : joinStamps(splitStamps(`${earlier}.${later}`))
}
