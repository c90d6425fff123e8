import { createHmac } from 'node:crypto'
import type { TimelineTable } from '#node/core/cluster/timelines/timelines-table.ts'
import { text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'

/** Tells the hash of an address from the random ids in a list of erasures. */
export const hashPrefix = 'oadd0e5ed'

/** Validates the result of `hashAddress`. */
export const addressHashSchema = text().regex(new RegExp(`^${hashPrefix}[0-9a-f]{24}$`))

/**
 * Returns the keyed hash by which imports recognize an erased email address. It has the form of an order's id,
 * so that the lists of erasures carry it into a restore of an older backup.
 *
 * The key is the random id of the shop's first cluster. Unlike the cluster secret, that id never changes, and
 * every backup has it.
 * @param emailKey from `toComparableEmail`
 */
export function hashAddress({ timelines }: { readonly timelines: TimelineTable }, emailKey: string): OrderId {
  const digest = createHmac('sha256', timelines.origin()!).update(`erased address ${emailKey}`).digest('hex')
  return `${hashPrefix}${digest.slice(0, 24)}` as OrderId
}
